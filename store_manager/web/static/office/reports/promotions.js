// What each promotion has sold and cost.

import { call } from "../../ui/api.js";
import { number } from "../../ui/formats.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { changeColumn, keyFigures } from "./figures.js";
import { countColumn, moneyColumn, rankedColumn, totalFigure, useReport } from "./parts.js";
import { contrastWith } from "./periods.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Days, ReportProps } from "./parts.js" */

const t = texts("reports");

/** @param {Days} query */
const read = async (query) => (await call("GET", "/orders/reports/promotions", { query, timeoutMs: 60000 })).promotions;

/** @param {ReportProps} props */
export function SalesByPromotion(props) {
  /** @param {Schema<"PromotionSales">} row */
  const revenueOf = (row) => row.sales;
  // The revenues have no total, because a line counts for each of its promotions.
  return useReport(props, read, (rows, before) => [
    keyFigures(
      [
        { ...totalFigure("promotions_cost", rows, before, (row) => row.cost), wish: "neither" },
        { name: "promotions_used", value: rows.length, before: before?.length, write: number, wish: "neither" },
      ],
      contrastWith(props.earlier),
    ),
    table({
      label: t("report_promotions"),
      rows,
      columns: [
        rankedColumn(t("promotion"), rows, (row) => row.name, revenueOf),
        countColumn("orders", (row) => row.orders, true),
        countColumn("sold", (row) => row.units, true),
        moneyColumn("cost", (row) => row.cost),
        moneyColumn("revenue", revenueOf),
        changeColumn(props.earlier, before, (row) => row.promotion_id, revenueOf, true),
      ],
    }),
  ]);
}
