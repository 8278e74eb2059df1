// The report on what the stock is worth, by category.

import { call, serverNow } from "../../ui/api.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { session } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { keyFigures } from "./figures.js";
import { readSums, useLongLoad } from "./long-load.js";
import { countColumn, moneyColumn, rankedColumn, total } from "./parts.js";

/** @import { OnPage } from "./long-load.js" */
/** @import { Moment, ReportProps } from "./parts.js" */
/** @typedef {Awaited<ReturnType<typeof readStockValue>>} Categories */

const t = texts("reports");

const MAX_KEPT_MS = 5 * 60 * 1000;

/** The last value of each location. @type {Map<string | undefined, { rows: Categories, at: number, reader: unknown }>} */
const kept = new Map();

/** Return the value of each category, the highest first. @param {Moment} moment @param {OnPage} onPage */
async function readStockValue(moment, onPage) {
  const value = await readSums(onPage, (cursor) =>
    call("GET", "/stocks/reports/value", { query: { ...moment, cursor }, timeoutMs: 60000 }),
  );
  const categories = value.categories.map((one) => ({
    name: one.category ?? t("no_category"),
    products: one.products,
    withoutCost: one.without_cost,
    atCost: one.at_cost ?? "0",
    inTransit: one.in_transit ?? "0",
    atPrice: one.at_price,
  }));
  return categories.sort((one, other) => Number(other.atCost) - Number(one.atCost));
}

/**
 * Return the present value with its time. It takes every stock to find it, so a session keeps it for some minutes.
 * @param {string | undefined} location @param {OnPage} onPage
 */
export async function readRecentStockValue(location, onPage) {
  const at = serverNow();
  const reader = session();
  const last = kept.get(location);
  if (last && last.reader === reader && Math.abs(at - last.at) < MAX_KEPT_MS) {
    return last;
  }
  const value = { rows: await readStockValue({ location }, onPage), at, reader };
  kept.set(location, value);
  return value;
}

/** Return the key figure of the value at cost, which says what it leaves out. @param {Categories} rows */
export function costFigure(rows) {
  const count = rows.reduce((sum, row) => sum + row.withoutCost, 0);
  return { name: "at_cost", value: total(rows, (row) => row.atCost), note: count > 0 && t("without_cost", { count }) };
}

/** @param {Categories} rows */
function show(rows) {
  if (rows.length === 0) {
    return h(Empty, { title: t("no_stock") });
  }
  const inTransit = total(rows, (row) => row.inTransit);
  const hasTransit = Number(inTransit) > 0;
  /** @param {Categories[number]} row */
  const costOf = (row) => row.atCost;
  return [
    keyFigures([
      costFigure(rows),
      hasTransit && { name: "in_transit", value: inTransit },
      { name: "at_price", value: total(rows, (row) => row.atPrice) },
    ]),
    table({
      label: t("report_stock-value"),
      rows,
      columns: [
        rankedColumn(t("category"), rows, (row) => row.name, costOf),
        countColumn("products", (row) => row.products, true),
        moneyColumn("at_cost", costOf),
        hasTransit && moneyColumn("in_transit", (row) => row.inTransit, true),
        moneyColumn("at_price", (row) => row.atPrice),
      ],
    }),
  ];
}

/** @param {ReportProps} props */
export const StockValue = ({ moment }) => useLongLoad((onPage) => readStockValue(moment, onPage), show);
