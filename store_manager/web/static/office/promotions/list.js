// The promotions with their report, the loyalty rule and the saved discounts.

import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { Section } from "../section.js";
import { Report } from "./report.js";
import { Rules } from "./rules.js";
import { dealOf } from "./sorts.js";
import { describe, describeDates, describeLimits, MAX_NAMED, useProductNames } from "./words.js";

/** @import { Promotion } from "./form.js" */

const t = texts("promotions");

/** The states in the order of the list, with the look of their marks. */
const MARKS = { RUNNING: "mark good", SCHEDULED: "mark warn", ENDED: "mark" };

export function Overview() {
  const load = useLoad(async () => (await call("GET", "/promotions")).promotions, []);
  const goods = (load.data ?? []).flatMap((one) => [one, ...one.parts]);
  useProductNames(goods.flatMap(({ products }) => (products.length > MAX_NAMED ? [] : products)));
  const isEmpty = load.data?.length === 0;
  return [
    h(Heading, { title: t("title") }, linkButton(href("promotions", "new"), t("new"), true)),
    loaded(load, (all) =>
      isEmpty ? h(Empty, { title: t("none"), text: t("none_text") }) : drawList(all, load.reload),
    ),
    load.data && !isEmpty && may("report_promotions") && h(Report, null),
    h(Rules, null),
  ];
}

/** @param {Promotion[]} all @param {() => Promise<void>} reload */
function drawList(all, reload) {
  const open = all.filter((one) => one.status !== "ENDED");
  const ended = all.filter((one) => one.status === "ENDED").reverse();

  /** @param {Promotion} promotion @param {Promotion} [earlier] The one that it may overtake. */
  function drawEntry(promotion, earlier) {
    const { promotion_id, name, status } = promotion;
    async function moveUp() {
      await call("PATCH", "/promotions/{promotion_id}", {
        path: { promotion_id },
        body: { position: earlier?.position },
      });
      await reload();
    }
    return h(
      "li",
      { key: promotion_id },
      h(
        "div",
        { class: "named" },
        h(
          "div",
          { class: "promotion-name" },
          h("a", { href: href("promotions", promotion_id) }, name),
          h("span", { class: MARKS[status] }, t(status)),
        ),
        h("span", null, describe(dealOf(promotion))),
        h("span", { class: "soft small" }, `${describeDates(promotion)}. ${describeLimits(promotion)}`),
      ),
      earlier && h(Action, { run: moveUp, class: "quiet", "aria-label": t("move_up", { name }) }, "↑"),
    );
  }

  const entries = (/** @type {import("../../ui/preact.js").ComponentChildren} */ items) =>
    h("ul", { class: "entries promotions" }, items);
  // A saving from a minimum spend comes last wherever it stands.
  const [first, last] = [false, true].map((wanted) => open.filter((one) => (one.kind === "spend") === wanted));
  return [
    h(
      Section,
      { title: t("open") },
      open.length === 0
        ? h("p", { class: "soft" }, t("none_open"))
        : entries([first, last].flatMap((some) => some.map((one, index) => drawEntry(one, some[index - 1])))),
      open.length > 1 && h("p", { class: "soft small" }, t("order_hint")),
    ),
    ended.length > 0 &&
      h(
        "details",
        { class: "card ended-promotions" },
        h("summary", null, t("ended", { count: ended.length })),
        entries(ended.map((one) => drawEntry(one))),
      ),
  ];
}
