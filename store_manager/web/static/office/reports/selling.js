// The reports on what was sold: by day, by product and by customer.

import { call } from "../../ui/api.js";
import { date, quantity } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { AVERAGE } from "./breakdowns.js";
import { card } from "./cards.js";
import { changeColumn } from "./figures.js";
import { groupLink } from "./groups.js";
import { countColumn, cutNote, footnote, moneyColumn, rankedColumn, useReport } from "./parts.js";
import { salesFigures, salesPlot, useSales } from "./sales-figures.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Days, ReportProps } from "./parts.js" */

const t = texts("reports");

const MAX_RANKED = 100;

/** @param {ReportProps} props */
export function SalesByDay(props) {
  /** @param {Schema<"DaySales">} row */
  const link = ({ day }) =>
    may("list_orders") ? h("a", { href: `${href("sales")}?day=${day}` }, date(day)) : date(day);
  return useSales(props, false, (sales) => {
    const rows = [...(sales.days ?? [])].reverse();
    return [
      salesFigures(props, sales.now, sales.before),
      card(t("revenue"), salesPlot(sales)),
      rows.length > 0 &&
        table({
          label: t("report_sales"),
          rows,
          columns: [
            { title: t("day"), cell: link },
            countColumn("orders", (row) => row.orders),
            AVERAGE,
            moneyColumn("revenue", (row) => row.revenue),
          ],
        }),
    ];
  });
}

/** @param {Days} days @param {object} [grouping] The parameter `by`, and the filters. */
export const readBestSellers = async (days, limit = MAX_RANKED, grouping = {}) =>
  (await call("GET", "/orders/reports/best-sellers", { query: { ...days, ...grouping, limit } })).best_sellers;

/** @param {Schema<"BestSeller">} row */
export const productLink = (row) => h("a", { href: href("products", String(row.product_id)) }, row.name);

/** @param {ReportProps} props */
export function BestSellers(props) {
  /** @param {Schema<"BestSeller">} row */
  const revenueOf = (row) => row.revenue;
  /** Grams and pieces can't share a scale. @param {Schema<"BestSeller">} row */
  const piecesOf = (row) => (row.unit ? 0 : row.quantity);
  /** @param {Days} days */
  const read = (days) => readBestSellers(days, MAX_RANKED, { by: props.option, ...props.selection });
  return useReport(props, read, (rows, before) => [
    table({
      label: t("report_best-sellers"),
      rows,
      columns: [
        rankedColumn(t(props.option), rows, (row) => groupLink(props, row), piecesOf),
        props.option === "product" && {
          title: t("sku"),
          isWide: true,
          cell: (row) => h("span", { class: "soft" }, row.sku),
        },
        { title: t("sold"), isNumber: true, cell: (row) => quantity(row.quantity, row.unit) },
        moneyColumn("revenue", revenueOf),
        changeColumn(props.earlier, before, (row) => row.product_id ?? `${row.name} ${row.unit}`, revenueOf, true),
      ],
    }),
    rows.length === MAX_RANKED && cutNote(MAX_RANKED),
    props.option === "tag" && footnote(t("tags_overlap")),
  ]);
}

/** @param {Days} days */
export const readSpenders = async (days, limit = MAX_RANKED) =>
  (await call("GET", "/orders/reports/highest-spenders", { query: { ...days, limit } })).highest_spenders;

/** @param {Schema<"Spender">} row */
export const customerLink = (row) =>
  row.name ? h("a", { href: href("customers", row.user_id) }, row.name) : texts("orders")("erased_customer");

/** @param {ReportProps} props */
export function HighestSpenders(props) {
  /** @param {Schema<"Spender">} row */
  const spentBy = (row) => row.total;
  return useReport(props, readSpenders, (rows, before) => [
    table({
      label: t("report_highest-spenders"),
      rows,
      columns: [
        rankedColumn(t("customer"), rows, customerLink, spentBy),
        countColumn("orders", (row) => row.orders, true),
        moneyColumn("spent", spentBy),
        changeColumn(props.earlier, before, (row) => row.user_id, spentBy),
      ],
    }),
    rows.length === MAX_RANKED && cutNote(MAX_RANKED),
  ]);
}
