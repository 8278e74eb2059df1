// A table of figures. It is a function and no component, because `h` would lose the type of the rows.

import { h } from "./preact.js";

/** @import { ComponentChildren } from "./preact.js" */
/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => ComponentChildren} cell
 * @property {boolean} [isNumber]
 * @property {boolean} [isWide] A phone leaves the column out.
 * @property {boolean} [hasHiddenTitle] Only screen readers get the title, as for a column of buttons.
 */

/**
 * @template Row
 * @param {{ label: string, rows: Row[], columns: (Column<Row> | false)[], keyOf?: (row: Row) => string }} options
 */
export function table({ label, rows, columns, keyOf }) {
  const shown = columns.filter((column) => column !== false);
  /** @param {Column<Row>} column */
  const classOf = (column) => [column.isNumber && "number", column.isWide && "wide"].filter(Boolean).join(" ");
  const titles = shown.map((column) =>
    h(
      "th",
      { scope: "col", class: classOf(column) },
      h("span", { class: column.hasHiddenTitle ? "unseen" : "" }, column.title),
    ),
  );
  /** @param {Row} row */
  const cells = (row) => shown.map((column) => h("td", { class: classOf(column) }, column.cell(row)));
  return h(
    "div",
    { class: "scroll table", role: "group", "aria-label": label, tabIndex: 0 },
    h(
      "table",
      null,
      h("thead", null, h("tr", null, titles)),
      h(
        "tbody",
        null,
        rows.map((row) => h("tr", { key: keyOf?.(row) }, cells(row))),
      ),
    ),
  );
}
