// The promotions with their report, the loyalty rule and the saved discounts.

import { hasWords } from "../../shared/plain-text.js";
import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { Report } from "./report.js";
import { Rules } from "./rules.js";
import { dealOf } from "./sorts.js";
import { describe, describeDates, describeLimits, MAX_NAMED, statusMark, useProductNames } from "./words.js";

/** @import { Promotion } from "./form.js" */

const t = texts("promotions");

const STATUSES = ["open", "ended"];

export function Overview() {
  const load = useLoad(async () => (await call("GET", "/promotions")).promotions, []);
  const state = useListState({ search: "", status: STATUSES });
  const all = load.data ?? [];
  const goods = all.flatMap((one) => [one, ...one.parts]);
  useProductNames(goods.flatMap(({ products }) => (products.length > MAX_NAMED ? [] : products)));

  // A saving from a minimum spend comes last wherever it stands.
  const open = all.filter((one) => one.status !== "ENDED").sort((one, other) => rankOf(one) - rankOf(other));
  const ended = all.filter((one) => one.status === "ENDED").reverse();
  const rows = (state.values.status === "ended" ? ended : open).filter((one) =>
    hasWords(state.words, [one.name, one.code, describe(dealOf(one))]),
  );
  const showsOrder = !state.isFiltered && open.length > 1;

  /** @param {Promotion} promotion */
  function moveButton(promotion) {
    const { promotion_id, name } = promotion;
    const earlier = open[open.indexOf(promotion) - 1];
    async function run() {
      await call("PATCH", "/promotions/{promotion_id}", {
        path: { promotion_id },
        body: { position: earlier.position },
      });
      await load.reload();
    }
    const canMove = earlier && rankOf(earlier) === rankOf(promotion);
    return canMove && h(Action, { run, class: "bare move-up", "aria-label": t("move_up", { name }) }, "↑");
  }

  const options = STATUSES.map((one) => [one, t(`show_${one}`)]);
  return [
    h(Heading, { title: t("title") }, linkButton(href("promotions", "new"), t("new"), true)),
    list({
      label: t("title"),
      state,
      search: t("search"),
      chips: h(Chip, { label: t("status"), options, ...state.bind("status") }),
      rows: { ...load, data: load.data && rows },
      keyOf: (one) => one.promotion_id,
      linkTo: (one) => href("promotions", one.promotion_id),
      empty:
        ended.length > 0
          ? h(Empty, { title: t("none_open"), text: t("ended", { count: ended.length }) })
          : h(Empty, { title: t("none"), text: t("none_text") }),
      summary: showsOrder && t("order_hint"),
      wraps: true,
      columns: [
        { title: t("promotion"), isLong: true, cell: (one) => one.name, note: (one) => describe(dealOf(one)) },
        {
          title: t("when"),
          place: "note",
          cell: describeDates,
          note: describeLimits,
          brief: (one) => h("span", { class: "promotion-when" }, `${describeDates(one)}. ${describeLimits(one)}`),
        },
        { title: t("status"), place: "figure", cell: statusMark },
        showsOrder && { title: t("order"), place: "action", cell: moveButton },
      ],
    }),
    all.length > 0 && may("report_promotions") && h(Report, null),
    h(Rules, null),
  ];
}

/** @param {Promotion} promotion */
const rankOf = ({ kind }) => Number(kind === "spend");
