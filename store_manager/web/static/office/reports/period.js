// The books of a period on one page, for the accountant.

import { taxName } from "../../shared/orders/details.js";
import { call } from "../../ui/api.js";
import { date, money } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { locationName } from "../../ui/locations.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { ALL } from "../scope.js";
import { NumbersButton } from "./journal-file.js";

/** @typedef {import("../../ui/api.js").Schema<"PeriodBooks">} Books */
/** @typedef {[name: string, amount: string, isTotal?: boolean]} Row */

const t = texts("period");
const reports = texts("reports");

/** `-` takes a line off. `=` marks a total, and `?` a line that is left out if it is zero. */
const SECTIONS = {
  income:
    "revenue -cost_of_sales =gross_profit -losses ?surpluses ?revaluations ?-bad_debts ?-loyalty_costs ?-cash_differences ?voided_balances =result",
  stock:
    "opening_stock ?initial_stock purchases ?supplier_returns ?transfers -cost_of_sales -losses ?surpluses ?revaluations ?sold_ahead_change =closing_stock",
  balances: "debts gift_cards store_credit ?loyalty_points ?customer_deposits ?sold_ahead",
  steps:
    "sales_report_revenue ?imported_sales ?not_yet_paid ?placed_earlier ?refunded_later ?refunds_of_earlier_sales ?other_locations =revenue",
  notes: "not_handed_over late_revenue late_stock",
};

/** @param {Books} books @param {string} lines @returns {Row[]} */
const rowsOf = (books, lines) =>
  lines.split(" ").flatMap((line) => {
    const name = /** @type {"revenue"} */ (line.replace(/^\W+/, ""));
    const isZero = Number(books[name]) === 0;
    const amount = line.includes("-") && !isZero ? `-${books[name]}`.replace("--", "") : books[name];
    return isZero && line.includes("?") ? [] : [[t(name), amount, line.includes("=")]];
  });

/** @param {string} title @param {Row[]} rows */
const section = (title, rows) =>
  rows.length > 0 &&
  h(
    "section",
    null,
    h("h2", null, title),
    h(
      "dl",
      null,
      rows.map(([name, amount, isTotal]) =>
        h("div", { class: isTotal ? "total" : undefined }, h("dt", null, name), h("dd", null, money(amount))),
      ),
    ),
  );

/** @param {import("./parts.js").ReportProps} props */
export function Period({ days }) {
  const load = useLoad(() => call("GET", "/journal/period", { query: days, timeoutMs: 60_000 }), [days.from, days.to]);
  const place = days.location === ALL ? reports("whole_chain") : days.location && locationName(days.location);
  return loaded(load, (books) => [
    h(
      "div",
      { class: "heading" },
      h("p", null, [shop()?.name, place, `${date(books.from)} – ${date(books.to)}`].filter(Boolean).join(" · ")),
      h("button", { type: "button", class: "quiet", onClick: () => print() }, t("print")),
    ),
    !books.revenues_agree && h(Notice, { kind: "warn" }, t("revenues_differ")),
    books.sold_ahead_lacks_number && [
      h(Notice, { kind: "warn" }, t("sold_ahead_lacks_number")),
      h(NumbersButton, { accounts: [["sold_ahead", reports("account_sold_ahead")]], onDone: load.reload }),
    ],
    books.unknown_units !== 0 && h(Notice, { kind: "warn" }, reports("unknown_units_text")),
    h(
      "div",
      { class: "period-books" },
      Object.entries(SECTIONS).map(([name, lines]) => section(t(name), rowsOf(books, lines))),
      section(
        t("taxes"),
        books.taxes.map((tax) => [taxName(tax), tax.total]),
      ),
    ),
  ]);
}
