// The promotions with their report, the loyalty rule and the saved discounts, and the page of one promotion.

import { call, serverNow } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, Empty, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { Section } from "../section.js";
import { PromotionForm } from "./form.js";
import { Report } from "./report.js";
import { Rules } from "./rules.js";
import { dealOf } from "./sorts.js";
import { describe, describeDates, describeLimits, MAX_NAMED, useProductNames } from "./words.js";

/** @import { Promotion } from "./form.js" */

const t = texts("promotions");

/** The states in the order of the list, with the look of their marks. */
const MARKS = { RUNNING: "mark good", SCHEDULED: "mark warn", ENDED: "mark" };

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [id] }) {
  if (id === "new") {
    return [
      h(Heading, { title: t("new"), back: [href("promotions"), t("title")] }),
      h(PromotionForm, { promotion: undefined }),
    ];
  }
  return id ? h(OnePromotion, { key: id, id }) : h(Overview, null);
}

function Overview() {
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

/** @param {{ id: string }} props */
function OnePromotion({ id }) {
  const path = { promotion_id: id };
  const load = useLoad(() => call("GET", "/promotions/{promotion_id}", { path }), []);
  const name = load.data?.name ?? t("title");

  async function endNow() {
    if (await confirm({ title: t("end_question", { name }), text: t("end_text"), action: t("end") })) {
      await call("PATCH", "/promotions/{promotion_id}", { path, body: { ends_at: new Date(serverNow()).toJSON() } });
      notify(t("has_ended", { name }));
      go("promotions");
    }
  }

  async function remove() {
    const question = { title: t("delete_question", { name }), text: t("delete_text"), action: t("delete") };
    if (await confirm({ ...question, isDanger: true })) {
      await call("DELETE", "/promotions/{promotion_id}", { path });
      go("promotions");
    }
  }

  return [
    h(
      Heading,
      { title: name, back: [href("promotions"), t("title")] },
      load.data?.status === "RUNNING" && h(Action, { run: endNow, class: "quiet" }, t("end")),
      load.data && may("delete_promotion") && h(Action, { run: remove, class: "danger" }, t("delete")),
    ),
    loaded(load, (promotion) => h(PromotionForm, { promotion })),
  ];
}
