// The shops of a chain side by side.

import { call } from "../../ui/api.js";
import { money, number } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { moneyColumn, moneyPoint, useReport } from "./parts.js";
import { barPlot } from "./plots.js";

const t = texts("reports");

/** @param {import("./parts.js").ReportProps} props */
export function Comparison(props) {
  const load = async () => (await call("GET", "/orders/reports/locations", { query: props.days })).locations;
  return useReport(props, load, (rows) => {
    const sum = rows.at(-1);
    const shops = rows.slice(0, -1).sort((one, other) => Number(other.revenue) - Number(one.revenue));
    return [
      barPlot(
        t("revenue"),
        shops.map((row) => moneyPoint(String(row.name), row.revenue)),
      ),
      table({
        label: t("report_locations"),
        rows: [...shops, ...rows.slice(-1)],
        columns: [
          { title: texts("ui")("location"), cell: (row) => (row === sum ? h("strong", null, t("total")) : row.name) },
          { title: t("orders"), isNumber: true, isWide: true, cell: (row) => number(row.orders) },
          moneyColumn("revenue", (row) => row.revenue),
          {
            title: t("average"),
            isNumber: true,
            isWide: true,
            cell: (row) => row.orders > 0 && money(Number(row.revenue) / row.orders),
          },
          { title: t("margin"), isNumber: true, cell: (row) => (row.margin === null ? "–" : money(row.margin)) },
          moneyColumn("taken", (row) => row.takings, true),
          moneyColumn("report_taxes", (row) => row.taxes, true),
        ],
      }),
    ];
  });
}
