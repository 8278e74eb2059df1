// The stock: what is low, all products, and one product.

import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad, usePages } from "../../ui/loading.js";
import { LocationSelect, useLocation } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { pagedTable, table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { nameCell } from "../goods/catalogue.js";
import { Picker } from "../goods/picker.js";
import { showUnits } from "../goods/units.js";
import { named } from "../scope.js";
import { OneStock } from "./one.js";
import { byUrgency, minimumOf, stateOf } from "./urgency.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"StockLine">} Line */

const t = texts("stock");
const ROWS_AT_ONCE = 50;
const MARKS = { out: "bad", low: "warn", uncounted: "", untracked: "" };

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [part] }) {
  const location = useLocation();
  if (part && part !== "all") {
    return h(OneStock, { key: `${part} ${location}`, productId: part, location });
  }
  /** @param {string} label @param {string} address @param {boolean} isCurrent */
  const tab = (label, address, isCurrent) =>
    h("a", { href: address, "aria-current": isCurrent ? "page" : undefined }, label);
  return [
    h(
      Heading,
      { title: t("title") },
      may("batch_adjustments") && h("a", { class: "button", href: href("delivery") }, t("receive_delivery")),
    ),
    h(LocationSelect, null),
    h(Picker, { onPick: (product) => go("stock", product.pack_of ?? product.product_id) }),
    h(
      "nav",
      { class: "subviews", "aria-label": t("title") },
      tab(t("tab_low"), href("stock"), !part),
      tab(t("tab_all"), href("stock", "all"), Boolean(part)),
    ),
    h(part ? All : Low, { key: location, location }),
  ];
}

/** @type {import("../../ui/table.js").Column<Line>[]} */
const COLUMNS = [
  { title: t("product"), cell: (line) => nameCell(line, "stock") },
  { title: t("available"), isNumber: true, cell: availableCell },
  {
    title: t("reserved"),
    isNumber: true,
    isWide: true,
    cell: (line) => (line.reserved ? showUnits(line.reserved, line) : ""),
  },
  {
    title: t("minimum"),
    isNumber: true,
    isWide: true,
    cell: (line) => (line.tracked === false ? "" : showUnits(minimumOf(line), line)),
  },
];

/** @type {import("../../ui/table.js").Column<Line>} */
const VALUE = { title: t("value"), isNumber: true, isWide: true, cell: ({ value }) => value !== null && money(value) };

/** @param {Line} line */
function availableCell(line) {
  const isPack = !line.counted && line.available > 0;
  const state = isPack ? null : stateOf(line);
  return h(
    "span",
    { class: "available" },
    line.short > 0
      ? h("span", { class: "mark bad" }, t("units_short", { units: showUnits(line.short, line) }))
      : state && h("span", { class: `mark ${MARKS[state]}` }, t(`state_${state}`)),
    (line.counted || isPack) && showUnits(line.available, line),
  );
}

/** The API lists low stock in no useful order, so the whole list is read and sorted here. @param {string} location */
async function readLow(location) {
  /** @type {Line[]} */
  const lines = [];
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"StockLinePage">} */
    const page = await call("GET", "/stocks/reports/low-stock", {
      query: { cursor, limit: 100, location: named(location) },
    });
    lines.push(...page.stocks);
    cursor = page.next;
  } while (cursor);
  return lines.sort(byUrgency);
}

/** A product that was never counted is listed, but nobody knows whether it is low. @param {Line[]} lines */
function describeLow(lines) {
  const count = lines.filter((line) => line.counted).length;
  const uncounted = lines.length - count;
  return [count && t("low_count", { count }), t("low_rule"), uncounted && t("uncounted_count", { count: uncounted })]
    .filter(Boolean)
    .join(" ");
}

/** @param {{ location: string }} props */
function Low({ location }) {
  const [shown, setShown] = useState(ROWS_AT_ONCE);
  const more = { class: "quiet more", onClick: () => setShown(shown * 4) };
  return loaded(
    useLoad(() => readLow(location), []),
    (lines) =>
      lines.length === 0
        ? h(Empty, { title: t("nothing_low"), text: t("low_rule") })
        : [
            h("p", { class: "soft" }, describeLow(lines)),
            table({ label: t("tab_low"), rows: lines.slice(0, shown), columns: COLUMNS }),
            lines.length > shown && h("button", { type: "button", ...more }, texts("ui")("more")),
          ],
  );
}

/** @param {{ location: string }} props */
function All({ location }) {
  const pages = usePages(async (cursor) => {
    const { stocks, next } = await call("GET", "/stocks/reports/overview-stocks", {
      query: { cursor, limit: ROWS_AT_ONCE, location: named(location) },
    });
    return { rows: stocks, next };
  }, []);
  const columns = [...COLUMNS, may("report_margins") && VALUE];
  return pagedTable({ label: t("tab_all"), pages, columns, empty: h(Empty, { title: t("no_products") }) });
}
