// The reports by hour and by clerk.

import { call } from "../../ui/api.js";
import { money, number, timeOfDay } from "../../ui/formats.js";
import { readSignature } from "../../ui/shop-names.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { moneyColumn, moneyPoint, useReport } from "./parts.js";
import { barPlot, columnPlot } from "./plots.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ReportProps } from "./parts.js" */
/** @typedef {Schema<"HourSales">} Hour */

const t = texts("reports");

/** A plot shows at least the hours of a usual day, so that one sale does not fill it. */
const USUAL_HOURS = [9, 17];

/** @param {number} hour */
const hourName = (hour) => timeOfDay(`${hour}:00`, { hour: "numeric" });

/** @param {string | null} name */
export const clerkName = (name) => (name ? readSignature(name).name : t("no_clerk"));

/**
 * Plot the revenue of each hour, with that of an earlier day behind it.
 * @param {Hour[]} hours @param {{ hours: Hour[], legend: string[] }} [earlier] `legend` names both days.
 */
export function hourPlot(hours, earlier) {
  const all = [...USUAL_HOURS, ...[...hours, ...(earlier?.hours ?? [])].map((row) => row.hour)];
  const first = Math.min(...all);
  const points = Array.from({ length: Math.max(...all) - first + 1 }, (_, place) => {
    const hour = first + place;
    /** @param {Hour[]} rows */
    const pointOf = (rows) => moneyPoint(hourName(hour), rows.find((row) => row.hour === hour)?.revenue ?? "0");
    return { ...pointOf(hours), before: earlier && pointOf(earlier.hours) };
  });
  return columnPlot(t("revenue"), points, { hasShortNames: true, legend: earlier?.legend });
}

/** @type {import("../../ui/table.js").Column<Omit<Hour, "hour">>[]} */
const FIGURES = [
  { title: t("orders"), isNumber: true, cell: (row) => number(row.orders) },
  moneyColumn("revenue", (row) => row.revenue),
  {
    title: t("average"),
    isNumber: true,
    isWide: true,
    cell: (row) => row.orders > 0 && money(Number(row.revenue) / row.orders),
  },
  {
    title: t("margin"),
    isNumber: true,
    isWide: true,
    cell: (row) => (row.margin !== null && Number(row.costed_revenue) ? money(row.margin) : "–"),
  },
];

/** @param {ReportProps} props */
export function SalesByHour(props) {
  const load = async () => (await call("GET", "/orders/reports/sales-by-hour", { query: props.days })).hours;
  return useReport(props, load, (rows) => [
    hourPlot(rows),
    table({
      label: t("report_hours"),
      rows,
      columns: [{ title: t("hour"), cell: (row) => hourName(row.hour) }, ...FIGURES],
    }),
  ]);
}

/** @param {ReportProps} props */
export function SalesByClerk(props) {
  const load = async () => (await call("GET", "/orders/reports/sales-by-clerk", { query: props.days })).clerks;
  return useReport(props, load, (rows) => [
    barPlot(
      t("revenue"),
      rows.map((row) => moneyPoint(clerkName(row.name), row.revenue)),
    ),
    table({
      label: t("report_clerks"),
      rows,
      columns: [{ title: t("clerk"), cell: (row) => clerkName(row.name) }, ...FIGURES],
    }),
  ]);
}
