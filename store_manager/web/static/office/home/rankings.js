// What sold best today, who sold it, and where.

import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { showUnits } from "../goods/units.js";
import { clerkName } from "../reports/breakdowns.js";
import { card, MAX_ROWS, nothing, useFigures } from "./cards.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Measured } from "../goods/units.js" */
/** @import { Scope } from "./cards.js" */
/** @typedef {{ name: ComponentChildren, note: string, revenue: string, size?: number }} Row `size` is the length of its bar, by default the revenue. */

const t = texts("home");

/** @param {Scope} scope */
const queryOf = ({ day, scope }) => ({ from: day, to: day, location: scope });

/** @param {string} title @param {string} report @param {Scope} scope @param {() => Promise<Row[]>} read */
function useRanking(title, report, scope, read) {
  const load = useFigures(scope, read);
  return card({ title, address: `${href("reports", report)}?period=today`, load, show });
}

/** @param {Row[]} rows */
function show(rows) {
  const shown = rows.slice(0, MAX_ROWS);
  const highest = Math.max(...shown.map((row) => row.size ?? Number(row.revenue)));
  const entries = shown.map(({ name, note, revenue, size = Number(revenue) }) =>
    h(
      "li",
      null,
      h("span", null, name),
      h("strong", { class: "number" }, money(revenue)),
      h("span", null, size > 0 && h("span", { class: "share", style: { width: `${(100 * size) / highest}%` } })),
      h("span", { class: "soft small number" }, note),
    ),
  );
  return rows.length === 0
    ? nothing("no_sales")
    : [
        h("ol", { class: "ranking" }, entries),
        rows.length > MAX_ROWS && h("p", { class: "soft small" }, t("more", { count: rows.length - MAX_ROWS })),
      ];
}

/** @param {Scope} props */
export const BestSellers = (props) =>
  useRanking(t("best_sellers"), "best-sellers", props, async () => {
    const query = { ...queryOf(props), limit: MAX_ROWS };
    const rows = (await call("GET", "/orders/reports/best-sellers", { query })).best_sellers;
    return rows.map((row) => ({
      name: h("a", { href: href("products", row.product_id) }, row.name),
      note: t("sold", { units: showUnits(row.quantity, /** @type {Measured} */ (row)) }),
      size: row.unit ? 0 : row.quantity, // grams and pieces can't share a scale
      revenue: row.revenue,
    }));
  });

/** @param {Scope} props */
export const Clerks = (props) =>
  useRanking(t("by_clerk"), "clerks", props, async () =>
    (await call("GET", "/orders/reports/sales-by-clerk", { query: queryOf(props) })).clerks.map((row) => ({
      name: clerkName(row.name),
      note: t("sales", { count: row.orders }),
      revenue: row.revenue,
    })),
  );

/** @param {Scope & { onChoose: (location: string) => void }} props */
export const Locations = (props) =>
  useRanking(t("by_location"), "locations", props, async () => {
    const { locations } = await call("GET", "/orders/reports/locations", { query: { from: props.day, to: props.day } });
    return locations
      .slice(0, -1)
      .sort((one, other) => Number(other.revenue) - Number(one.revenue))
      .map((row) => ({
        name: h("button", { type: "button", class: "link", onClick: () => props.onChoose(row.location) }, row.name),
        note: t("sales", { count: row.orders }),
        revenue: row.revenue,
      }));
  });
