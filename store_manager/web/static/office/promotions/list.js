// The promotions with their report, the loyalty rule and the saved discounts.

import { useGroups } from "../../shared/customer-groups.js";
import { hasWords } from "../../shared/plain-text.js";
import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { icon } from "../icons.js";
import { useKitWarnings } from "./kit.js";
import { Report } from "./report.js";
import { Rules } from "./rules.js";
import { dealOf } from "./sorts.js";
import { emptyGroups } from "./tiers.js";
import { describe, describeDates, describeLimits, MAX_NAMED, statusMark, useProductNames } from "./words.js";

/** @import { Promotion } from "./form.js" */

const t = texts("promotions");

const STATUSES = ["open", "kits", "ended"];

/** @type {Record<string, import("../icons.js").IconName | undefined>} */
const ICON_OF_SORT = { each: "products", bundle: "bag", spend: "payments", quantity: "stock", trade: "customers" };

export function Overview() {
  const load = useLoad(async () => (await call("GET", "/promotions")).promotions, []);
  const state = useListState({ search: "", status: STATUSES });
  const groups = useGroups().data;
  const all = load.data ?? [];
  const goods = all.flatMap((one) => [one, ...one.parts]);
  useProductNames(goods.flatMap(({ products }) => (products.length > MAX_NAMED ? [] : products)));

  const open = all.filter((one) => one.status !== "ENDED");
  const ended = all.filter((one) => one.status === "ENDED").reverse();
  const warningOf = useKitWarnings(all);
  const showsKits = state.values.status === "kits";
  const kits = [...open, ...ended].filter((one) => one.barcode);
  const lacksKits = showsKits && kits.length === 0;
  const rows = (showsKits ? kits : state.values.status === "ended" ? ended : open).filter((one) =>
    hasWords(state.words, [one.name, one.code, one.barcode, describe(dealOf(one))]),
  );

  /** A mistyped or emptied group would go unnoticed. @param {Promotion} promotion */
  function stateOf(promotion) {
    const isUnused = promotion.status !== "ENDED" && emptyGroups(promotion.customer_groups, groups).length > 0;
    return isUnused ? h("span", { class: "mark warn" }, t("empty_group")) : statusMark(promotion);
  }

  const options = STATUSES.map((one) => [one, t(`show_${one}`)]);
  return [
    h(
      Heading,
      { title: t("title") },
      linkButton(href("promotions", showsKits ? "kit" : "new"), t(showsKits ? "new_kit" : "new"), true),
    ),
    list({
      label: t("title"),
      state: lacksKits ? { ...state, isFiltered: false } : state,
      search: t("search"),
      chips: h(Chip, { label: t("status"), options, ...state.bind("status") }),
      rows: { ...load, data: load.data && rows },
      keyOf: (one) => one.promotion_id,
      linkTo: (one) => href("promotions", one.promotion_id),
      empty: lacksKits
        ? h(Empty, { title: t("no_kits"), text: t("no_kits_text") })
        : ended.length > 0
          ? h(Empty, { title: t("none_open"), text: t("ended", { count: ended.length }) })
          : h(Empty, { title: t("none"), text: t("none_text") }),
      pictureOf: (one) => h("span", { class: "kind-icon deal-icon" }, icon(ICON_OF_SORT[dealOf(one).sort] ?? "gift")),
      wraps: true,
      columns: [
        {
          title: t("promotion"),
          isLong: true,
          share: 52,
          cell: (one) => one.name,
          note: (one) => describe(dealOf(one)),
        },
        {
          title: t("when"),
          place: "note",
          cell: describeDates,
          note: limitsOf,
          brief: briefTerms,
        },
        { title: t("status"), place: "figure", cell: (one) => warningOf(one) ?? stateOf(one) },
      ],
    }),
    all.length > 0 && may("report_promotions") && h(Report, null),
    h(Rules, null),
  ];
}

/** Return its limits to locations and to a code, if it has any. @param {Promotion} promotion */
function limitsOf({ locations, code }) {
  const places = describeLimits({ locations, code: null });
  return (places || code) && [places, " ", code && h("span", { class: "mark promotion-code" }, `${t("code")} ${code}`)];
}

/** A narrow list leaves out the dates of a promotion that runs without an end. @param {Promotion} promotion */
function briefTerms(promotion) {
  const dates = Boolean(promotion.status !== "RUNNING" || promotion.ends_at) && `${describeDates(promotion)}. `;
  const limits = limitsOf(promotion);
  return (dates || limits) && h("span", { class: "promotion-when" }, dates, limits);
}
