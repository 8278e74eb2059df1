// The reports on each stock: what it held at a moment, what it has lost, and whether it sells.

import { call } from "../../ui/api.js";
import { money, number } from "../../ui/formats.js";
import { currentLocation, locationName } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { showUnits } from "../goods/units.js";
import { ALL } from "../scope.js";
import { keyFigures } from "./figures.js";
import { readPages, useLongLoad } from "./long-load.js";
import { cutNote, earlierQuery, emptyPeriod, footnote, MAX_ROWS, total, totalFigure } from "./parts.js";
import { contrastWith } from "./periods.js";
import { provisionalNotice } from "./provisional.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { OnPage } from "./long-load.js" */
/** @import { Days, ReportProps } from "./parts.js" */
/** @typedef {Schema<"Holding"> | Schema<"WriteOff"> | Schema<"UnsoldStock">} Line */

const t = texts("reports");

export const PAGE_SIZE = 100;
export const TIMEOUT_MS = 60000;
const CAUSES = /** @type {const} */ (["damaged", "lost", "missing", "corrected", "lost_in_transit", "lost_incoming"]);

/** The highest value comes first. @param {Line} one @param {Line} other */
const byValue = (one, other) => Number(other.value) - Number(one.value) || one.name.localeCompare(other.name);

/**
 * Return a function that reads all pages of a report, and returns its lines with the highest value first.
 * @template {Line} Row
 * @param {(cursor: string | null) => Promise<{ rows: Row[], next: string | null, progress: number | null }>} readPage
 */
const readAll = (readPage) => async (/** @type {OnPage} */ onPage) => {
  const all = (await readPages(onPage, readPage)).flatMap((page) => page.rows);
  return all.sort(byValue);
};

/** @param {number} units @param {Line} line */
const unitsOf = (units, line) => showUnits(units, /** @type {import("../goods/units.js").Measured} */ (line));

/** @template Row @param {Row[]} rows @param {(row: Row) => string | null} amountOf */
const knownTotal = (rows, amountOf) => total(rows, (row) => amountOf(row) ?? "0");

/** @param {Line[]} rows */
const countProducts = (rows) => new Set(rows.map((row) => row.product_id)).size;

/**
 * Return a stock's name above its SKU, and above its location in a report on the whole chain.
 * @param {{ sku: string, location: string }} stock @param {string | undefined} scope
 * @param {import("../../ui/preact.js").ComponentChildren} name
 */
export const stockName = ({ sku, location }, scope, name) =>
  h(
    "div",
    { class: "named" },
    name,
    h("span", { class: "soft small" }, scope === ALL ? `${sku} · ${locationName(location)}` : sku),
  );

/**
 * @template {Line} Row
 * @param {string} label @param {Row[]} rows @param {string | undefined} scope
 * @param {(import("../../ui/table.js").Column<Row> | false)[]} details The columns before the value.
 */
function drawLines(label, rows, scope, details) {
  /** @param {Line} row */
  const nameOf = ({ product_id, name, location }) =>
    location === currentLocation() ? h("a", { href: href("stock", product_id) }, name) : name;
  /** @param {Line} row */
  const valueCell = ({ value }) => (value === null ? "–" : money(value));
  return [
    table({
      label,
      rows: rows.slice(0, MAX_ROWS),
      columns: [
        { title: t("product"), cell: (row) => stockName(row, scope, nameOf(row)) },
        ...details,
        { title: t("at_cost"), isNumber: true, cell: valueCell },
      ],
    }),
    rows.length > MAX_ROWS && cutNote(MAX_ROWS),
    rows.some((row) => row.value === null) && footnote(t("value_unknown")),
  ];
}

/** @param {ReportProps} props */
export function Inventory({ moment }) {
  /** @param {string | null} cursor */
  async function readPage(cursor) {
    const query = { ...moment, cursor, limit: PAGE_SIZE };
    const { stocks, next, progress } = await call("GET", "/stocks/reports/inventory", { query, timeoutMs: TIMEOUT_MS });
    return { rows: stocks, next, progress };
  }
  return useLongLoad(readAll(readPage), (rows) => {
    const hasTransit = rows.some((row) => row.in_transit);
    return rows.length === 0
      ? h(Empty, { title: t("no_stock") })
      : [
          keyFigures([
            { name: "at_cost", value: knownTotal(rows, (row) => row.value) },
            hasTransit && { name: "in_transit", value: knownTotal(rows, (row) => row.in_transit_value) },
            { name: "products", value: countProducts(rows), write: number },
          ]),
          drawLines(t("report_inventory"), rows, moment.location, [
            { title: t("on_hand"), isNumber: true, cell: (row) => unitsOf(row.quantity, row) },
            hasTransit && {
              title: t("in_transit"),
              isNumber: true,
              isWide: true,
              cell: (row) => row.in_transit > 0 && unitsOf(row.in_transit, row),
            },
          ]),
        ];
  });
}

/** @param {Days} days @param {OnPage} onPage */
async function readWriteOffs(days, onPage) {
  const pages = await readPages(onPage, (cursor) =>
    call("GET", "/stocks/reports/write-offs", { query: { ...days, cursor, limit: PAGE_SIZE }, timeoutMs: TIMEOUT_MS }),
  );
  return { pages, rows: pages.flatMap((page) => page.write_offs).sort(byValue) };
}

/** @param {ReportProps} props */
export function WriteOffs(props) {
  const earlier = earlierQuery(props);
  /** @param {OnPage} onPage */
  async function read(onPage) {
    const { pages, rows } = await readWriteOffs(props.days, onPage);
    const before = earlier && rows.length > 0 ? await readWriteOffs(earlier, onPage) : undefined;
    return { pages, rows, before: before?.rows };
  }
  return useLongLoad(read, ({ pages, rows, before }) => {
    if (rows.length === 0) {
      return [provisionalNotice(pages), emptyPeriod()];
    }
    const causes = CAUSES.filter((cause) => rows.some((row) => row[cause]));
    const figures = [
      totalFigure("all_losses", rows, before, (row) => row.value ?? "0"),
      ...causes.map((cause) => totalFigure(cause, rows, before, (row) => row[`${cause}_value`] ?? "0")),
    ];
    return [
      provisionalNotice(pages),
      keyFigures(
        figures.map((figure) => ({ ...figure, wish: "less" })),
        contrastWith(props.earlier),
      ),
      drawLines(t("report_write-offs"), rows, props.days.location, [
        ...causes.map((cause) => ({
          title: t(cause),
          isNumber: true,
          isWide: true,
          cell: (/** @type {Schema<"WriteOff">} */ row) => row[cause] !== 0 && unitsOf(row[cause], row),
        })),
        { title: t("units_lost"), isNumber: true, cell: (row) => unitsOf(row.quantity, row) },
      ]),
    ];
  });
}

/** @param {ReportProps} props */
export function Unsold({ days: { location }, option, selection }) {
  /** @param {string | null} cursor */
  async function readPage(cursor) {
    const query = { location, ...selection, days: Number(option), cursor, limit: PAGE_SIZE };
    const { stocks, next, progress } = await call("GET", "/stocks/reports/unsold", { query, timeoutMs: TIMEOUT_MS });
    return { rows: stocks, next, progress };
  }
  return useLongLoad(readAll(readPage), (rows) => {
    const count = countProducts(rows.filter((row) => row.value === null));
    return rows.length === 0
      ? h(Empty, { title: t("no_unsold") })
      : [
          keyFigures([
            {
              name: "at_cost",
              value: knownTotal(rows, (row) => row.value),
              note: count > 0 && t("without_cost", { count }),
            },
            { name: "products", value: countProducts(rows), write: number },
          ]),
          drawLines(t("report_unsold"), rows, location, [
            rows.some((row) => row.retired) && {
              title: t("on_sale"),
              isWide: true,
              cell: (row) => row.retired && t("retired"),
            },
            { title: t("on_hand"), isNumber: true, cell: (row) => unitsOf(row.quantity, row) },
          ]),
        ];
  });
}
