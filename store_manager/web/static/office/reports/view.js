// The reports: the choice of a report and its period, and its whole table as CSV.

import { DayField, daysOf, PeriodFields, periodNamed } from "../../shared/orders/period.js";
import { download } from "../../ui/api.js";
import { fromShopClock, timezoneOf, today } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { isChain, locationName, MAIN, worksAt } from "../../ui/locations.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { may, shop } from "../../ui/session.js";
import { tillLabel } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { SalesByPromotion } from "../promotions/report.js";
import { ALL, useScope } from "../scope.js";
import { Closing, Closings, Journal, journalCursor, Takings, Taxes } from "./accounting.js";
import { Balances } from "./balances.js";
import { SalesByClerk, SalesByHour } from "./breakdowns.js";
import { Comparison } from "./comparison.js";
import { Inventory, Unsold, WriteOffs } from "./goods.js";
import { LastYear } from "./last-year.js";
import { Period } from "./period.js";
import { RollForward } from "./roll-forward.js";
import { BestSellers, HighestSpenders, Margins, SalesByDay, StockValue } from "./selling.js";

/** @import { ComponentType } from "../../ui/preact.js" */
/** @import { Route } from "../../ui/routes.js" */
/** @import { Operation } from "../../ui/schema.js" */
/** @import { ReportProps } from "./parts.js" */
/**
 * @typedef {object} Report
 * @property {string} name
 * @property {Operation} needs
 * @property {ComponentType<ReportProps>} component
 * @property {string} path Its endpoint, for the CSV.
 * @property {"period" | "day" | "moment" | "now"} covers
 * @property {boolean} [isChainWide] It has no choice of a location.
 * @property {() => boolean} [isOffered]
 * @property {{ name: string, values: (location?: string) => string[][] }} [option] A parameter of the endpoint that people choose.
 */

const t = texts("reports");

/** The first one is the default. */
const UNSOLD_DAYS = [90, 30, 60, 180, 365];

/** @param {...string} names */
const named =
  (...names) =>
  () =>
    names.map((name) => [name, t(name)]);
/** @param {string} [location] */
const tills = (location) =>
  (shop()?.tills ?? [])
    .filter((one) => !location || one.location === location)
    .map((one) => [one.till, tillLabel(one)]);

/** @type {Report[]} */
const REPORTS = [
  {
    name: "sales",
    needs: "report_sales_by_day",
    component: SalesByDay,
    path: "/orders/reports/sales-by-day",
    covers: "period",
  },
  {
    name: "hours",
    needs: "report_sales_by_hour",
    component: SalesByHour,
    path: "/orders/reports/sales-by-hour",
    covers: "period",
  },
  {
    name: "clerks",
    needs: "report_sales_by_clerk",
    component: SalesByClerk,
    path: "/orders/reports/sales-by-clerk",
    covers: "period",
  },
  {
    name: "locations",
    needs: "report_locations",
    component: Comparison,
    path: "/orders/reports/locations",
    covers: "period",
    isChainWide: true,
    isOffered: isChain,
  },
  { name: "takings", needs: "report_takings", component: Takings, path: "/orders/reports/takings", covers: "day" },
  {
    name: "best-sellers",
    needs: "report_best_sellers",
    component: BestSellers,
    path: "/orders/reports/best-sellers",
    covers: "period",
  },
  {
    name: "highest-spenders",
    needs: "report_highest_spenders",
    component: HighestSpenders,
    path: "/orders/reports/highest-spenders",
    covers: "period",
  },
  {
    name: "margins",
    needs: "report_margins",
    component: Margins,
    path: "/orders/reports/margins",
    covers: "period",
    option: { name: "by", values: named("product", "category", "supplier", "day", "month") },
  },
  {
    name: "last-year",
    needs: "report_last_year",
    component: LastYear,
    path: "/orders/reports/last-year",
    covers: "period",
    option: { name: "by", values: named("month", "day", "category", "supplier", "product") },
  },
  {
    name: "promotions",
    needs: "report_promotions",
    component: SalesByPromotion,
    path: "/orders/reports/promotions",
    covers: "period",
  },
  {
    name: "stock-value",
    needs: "report_stock_value",
    isOffered: () => may("report_margins"),
    component: StockValue,
    path: "/stocks/reports/value",
    covers: "moment",
  },
  {
    name: "inventory",
    needs: "report_inventory",
    component: Inventory,
    path: "/stocks/reports/inventory",
    covers: "moment",
  },
  {
    name: "roll-forward",
    needs: "report_roll_forward",
    isOffered: () => may("report_margins"),
    component: RollForward,
    path: "/stocks/reports/roll-forward/stocks",
    covers: "period",
  },
  {
    name: "write-offs",
    needs: "report_write_offs",
    component: WriteOffs,
    path: "/stocks/reports/write-offs",
    covers: "period",
  },
  {
    name: "unsold",
    needs: "report_unsold",
    component: Unsold,
    path: "/stocks/reports/unsold",
    covers: "now",
    option: { name: "days", values: () => UNSOLD_DAYS.map((days) => [String(days), t("unsold_days", { days })]) },
  },
  {
    name: "period",
    needs: "report_period",
    isOffered: () => may("report_margins"),
    component: Period,
    path: "/journal/period",
    covers: "period",
  },
  { name: "taxes", needs: "report_taxes", component: Taxes, path: "/orders/reports/taxes", covers: "period" },
  {
    name: "journal",
    needs: "report_journal",
    component: Journal,
    path: "/orders/reports/journal",
    covers: "period",
    option: { name: "per", values: named("day", "document") },
  },
  {
    name: "balances",
    needs: "report_card_balances",
    component: Balances,
    path: "/gift-cards/reports/balances",
    covers: "now",
    isChainWide: true,
    isOffered: () => worksAt(ALL),
  },
  {
    name: "closings",
    needs: "list_shifts",
    component: Closings,
    path: "/tills/{till}/shifts",
    covers: "now",
    option: { name: "till", values: tills },
  },
];

const GROUPS = /** @type {const} */ (["sales", "stock", "money"]);
const OF_SALES = "sales hours clerks locations best-sellers highest-spenders margins last-year promotions".split(" ");

/** @param {Report} report */
const groupOf = ({ name, path }) =>
  OF_SALES.includes(name) ? "sales" : path.startsWith("/stocks") ? "stock" : "money";

/** @param {Route} route */
export function View({ parts: [name, till, shift], query: asked }) {
  const [period, setPeriod] = useState(periodNamed(asked.get("period") === "today" ? "today" : "days30"));
  const [day, setDay] = useState(today());
  const [options, setOptions] = useState(/** @type {Record<string, string>} */ ({}));
  const [time, setTime] = useState("");
  const [content, setContent] = useState("money");
  const { scope, location, select } = useScope();
  const allowed = REPORTS.filter((one) => may(one.needs) && (one.isOffered?.() ?? true));
  const report = allowed.find((one) => one.name === name) ?? allowed[0];
  if (shift) {
    return [
      h(Heading, { title: t("closing"), back: [href("reports", "closings"), t("report_closings")] }),
      h(Closing, { till, shift: Number(shift) }),
    ];
  }
  const { covers, option } = report;
  const values = option?.values(location) ?? [];
  const chosen = (values.find(([value]) => value === options[report.name]) ?? values[0])?.[0] ?? "";
  const where = report.isChainWide ? undefined : scope;
  const oneDay = covers === "now" ? today() : day;
  const days = { ...(covers === "period" ? daysOf(period) : { from: oneDay, to: oneDay }), location: where };
  const moment = {
    ...(time ? { at: fromShopClock(`${day}T${time}`, timezoneOf(location ?? MAIN)) } : day !== today() && { day }),
    location: where,
  };
  const offersStock = report.name === "journal" && may("report_margins");
  const include = offersStock && content === "stock" ? content : undefined;
  const title = t(`report_${report.name}`);
  const span = [where && location && locationName(location), ...new Set([days.from, days.to])]
    .filter(Boolean)
    .join(" ");

  function save() {
    const query = {
      ...(covers === "period" && days),
      ...(covers === "day" && { day, location: where }),
      ...(covers === "moment" && moment),
      ...(report.name === "roll-forward" && { dates: "event" }),
      ...(report.name === "unsold" && { location: where }),
      ...(report.name === "journal" && { cursor: journalCursor(chosen), include }),
      ...(option && option.name !== "till" && { [option.name]: chosen }),
    };
    return download(report.path.replace("{till}", chosen), query, `${title} ${span}.csv`);
  }
  const saveSales = () =>
    download("/orders", { ...days, location, sort: "oldest" }, `${texts("sales")("title")} ${span}.csv`);
  const grouped = GROUPS.flatMap((group) => allowed.filter((one) => groupOf(one) === group));
  return [
    h("div", { class: "report-title" }, h(Heading, { title })),
    h(
      "div",
      { class: "toolbar report-tools" },
      h(Select, {
        label: t("report"),
        value: report.name,
        options: grouped.map((one) => [one.name, t(`report_${one.name}`), t(`group_${groupOf(one)}`)]),
        onChange: (one) => go("reports", one),
      }),
      !report.isChainWide && select,
      covers === "period" && h(PeriodFields, { period, onChange: setPeriod }),
      ["day", "moment"].includes(covers) && h(DayField, { label: t("day"), value: day, onChange: setDay }),
      covers === "moment" &&
        h(
          "div",
          { class: "field" },
          h("label", { for: "time" }, t("time")),
          h("input", { id: "time", type: "time", value: time, onInput: (event) => setTime(event.currentTarget.value) }),
        ),
      option &&
        values.length > 0 &&
        h(Select, {
          label: t(`option_${option.name}`),
          value: chosen,
          options: values,
          onChange: (value) => setOptions({ ...options, [report.name]: value }),
        }),
      offersStock &&
        h(Select, {
          label: t("content"),
          value: content,
          options: ["money", "stock"].map((one) => [one, t(`content_${one}`)]),
          onChange: setContent,
        }),
      (!option || chosen) &&
        h(Action, { key: report.name, class: "quiet", run: save, "aria-label": t("export") }, icon("download"), "CSV"),
    ),
    h(report.component, { key: `${report.name} ${chosen} ${where} ${include}`, days, moment, option: chosen, include }),
    h("p", { class: "soft small" }, t(`about_${report.name}`)),
    report.name === "sales" &&
      may("list_orders") &&
      h("div", { class: "buttons" }, h(Action, { class: "quiet", run: saveSales }, t("export_sales"))),
  ];
}
