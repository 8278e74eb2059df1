// Where the reports begin: the key figures, the first few of several reports, and all reports by group.

import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { MethodChangeLink } from "./method-change.js";
import { allowedReports, GROUPS } from "./names.js";
import {
  BestSellersCard,
  CategoriesCard,
  ClerksCard,
  CustomersCard,
  comparesLocations,
  LocationsCard,
  StockValueCard,
} from "./rankings.js";
import { SalesCards } from "./sales-cards.js";

/** @import { Scope } from "./cards.js" */

const t = texts("reports");

const ICONS = /** @type {const} */ ({ sales: "sales", stock: "stock", money: "payments" });

/** @param {Scope & { onChoose: (location: string) => void }} scope */
export function Overview(scope) {
  const reports = allowedReports();
  /** @param {string} name */
  const has = (name) => reports.some((one) => one.name === name);
  /** @param {(typeof GROUPS)[number]} group */
  function drawGroup(group) {
    const entries = reports
      .filter((one) => one.group === group)
      .map(({ name, title }) => h("li", null, h("a", { href: scope.addressOf(name), class: "leads-on" }, title)));
    const title = h("h3", null, icon(ICONS[group]), t(`group_${group}`));
    const list = h("ul", null, entries, group === "stock" && h(MethodChangeLink, null));
    return entries.length > 0 && h("div", { class: "card report-group" }, title, list);
  }
  return [
    h(SalesCards, scope),
    h(
      "div",
      { class: "cards" },
      has("best-sellers") && h(BestSellersCard, scope),
      has("margins") && h(CategoriesCard, scope),
      has("highest-spenders") && h(CustomersCard, scope),
      has("clerks") && h(ClerksCard, scope),
      has("locations") && comparesLocations(scope) && h(LocationsCard, scope),
      has("stock-value") && h(StockValueCard, { ...scope, key: scope.days.location }),
    ),
    h("h2", { class: "report-groups" }, t("all_reports")),
    h("div", { class: "cards report-groups" }, GROUPS.map(drawGroup)),
  ];
}
