// A period beside the same dates last year.

import { call } from "../../ui/api.js";
import { dayRange } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { changeMark, keyFigures } from "./figures.js";
import { groupingNote, groupName } from "./margins.js";
import { cutNote, emptyPeriod, footnote, MAX_ROWS, moneyColumn, total } from "./parts.js";

const t = texts("reports");

/** @param {import("./parts.js").ReportProps} props */
export function LastYear({ days, option }) {
  const by = /** @type {import("./margins.js").Grouping} */ (option);
  const report = useLoad(() => call("GET", "/orders/reports/last-year", { query: { ...days, by } }), []);
  return loaded(report, ({ groups, last_year_from, last_year_to }) => {
    if (groups.length === 0) {
      return emptyPeriod();
    }
    const hasMargins = groups[0].margin !== null;
    /** @param {"revenue" | "margin"} name */
    const figure = (name) => ({
      name,
      value: total(groups, (row) => row[name] ?? "0"),
      before: total(groups, (row) => row[`last_year_${name}`] ?? "0"),
    });
    return [
      keyFigures([figure("revenue"), hasMargins && figure("margin")], "percent"),
      footnote(t("compared_with", { days: dayRange({ from: last_year_from, to: last_year_to }) })),
      table({
        label: t("report_last-year"),
        rows: groups.slice(0, MAX_ROWS),
        columns: [
          { title: t(by), cell: (row) => groupName(by, row.name, days) },
          moneyColumn("revenue", (row) => row.revenue),
          moneyColumn("last_year", (row) => row.last_year_revenue),
          {
            title: t("growth"),
            isNumber: true,
            isWide: true,
            cell: (row) => changeMark(row.revenue, row.last_year_revenue) ?? "–",
          },
          hasMargins && moneyColumn("margin", (row) => row.margin ?? "0", true),
          hasMargins && moneyColumn("last_year_margin", (row) => row.last_year_margin ?? "0", true),
        ],
      }),
      groups.length > MAX_ROWS && cutNote(MAX_ROWS),
      groupingNote(
        by,
        total(groups, (row) => row.assumed_revenue),
      ),
    ];
  });
}
