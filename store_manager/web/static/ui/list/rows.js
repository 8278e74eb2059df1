// The table of a list: a column for each value where there is room, and rows of two lines where there is none.

import { h } from "../preact.js";
import { texts } from "../texts.js";
import { onRowClick } from "./moving.js";
import { readSort } from "./sorting.js";

/** @import { ComponentChildren } from "../preact.js" */
/** @import { Column, Options, Selection } from "./list.js" */
/**
 * @template Row
 * @typedef {Omit<Options<Row>, "rows" | "columns"> & { rows: Row[], columns: Column<Row>[], isNarrow: boolean }} Table
 */

const t = texts("list");

/** @param {(string | false | undefined)[]} names */
export const classes = (...names) => names.filter(Boolean).join(" ");

/** @template Row @param {Column<Row>} column */
const classOf = (column) =>
  classes(column.isNumber && "number", column.isLong && "list-long", column.place === "action" && "list-action");

/** @template Row @param {Column<Row>} column */
const lookOf = (column) => ({ class: classOf(column), style: { width: column.share ? `${column.share}%` : "" } });

/** @template Row @param {Table<Row>} table */
export function drawTable(table) {
  const { label, rows, folding, keyOf, columns } = table;
  const body = rows.flatMap((row, index) => {
    const key = keyOf?.(row) ?? String(index);
    const children = folding?.opened.includes(key) ? folding.childrenOf(row) : [];
    const footer = children.length > 0 && folding?.footerOf?.(row);
    return [
      drawRow(table, row, key, false),
      ...children.map((child, place) => drawRow(table, child, keyOf?.(child) ?? `${key} ${place}`, true)),
      footer &&
        h(
          "tr",
          { key: `${key} footer`, "data-key": `${key} footer`, class: "list-child" },
          table.selection && h("td", null),
          h("td", { class: "list-child-footer", colSpan: table.isNarrow ? 1 : columns.length }, footer),
        ),
    ];
  });
  const hasOneLong = !table.isNarrow && columns.filter((column) => column.isLong).length === 1;
  return h(
    "table",
    { "aria-label": label, class: hasOneLong ? "list-one-long" : "" },
    drawHead(table),
    h("tbody", null, body),
  );
}

/** @template Row @param {Table<Row>} table */
function drawHead({ columns, selection, state, isNarrow }) {
  const all = selection && h("td", { class: "list-pick" }, checkbox(selection, selection.allIds, t("select_all")));
  if (isNarrow) {
    const title = h("th", { scope: "col" }, t("select_all"));
    return selection && h("thead", null, h("tr", null, all, title));
  }
  const order = readSort(state?.values.sort ?? "");
  const titles = columns.map((column) => {
    const { title, sort, place } = column;
    const isSorted = Boolean(sort) && sort === order.name;
    const willDescend = isSorted ? !order.isDescending : column.isHighestFirst;
    const onClick = () => state?.change({ sort: willDescend ? `-${sort}` : String(sort) });
    const direction = order.isDescending ? "descending" : "ascending";
    return h(
      "th",
      { scope: "col", ...lookOf(column), "aria-sort": isSorted ? direction : undefined },
      sort
        ? h("button", { type: "button", onClick }, title)
        : h("span", { class: place === "action" ? "unseen" : "" }, title),
    );
  });
  return h("thead", null, h("tr", null, all, titles));
}

/** @template Row @param {Table<Row>} table @param {Row} row @param {string} key @param {boolean} isChild */
function drawRow(table, row, key, isChild) {
  const { selection, isNarrow } = table;
  const [first] = table.columns;
  const title = ((isNarrow && first.brief) || first.cell)(row);
  const handle = drawHandle(table, row, key, title);
  const name = handle ?? h("span", { class: "list-name" }, title);
  return h(
    "tr",
    {
      key,
      "data-key": key,
      class: classes(handle && "list-opens", isChild && "list-child"),
      onClick: onRowClick,
      onAuxClick: onRowClick,
    },
    selection &&
      h(
        "td",
        { class: "list-pick" },
        checkbox(selection, selection.idsOf(row), t("select", { name: selection.nameOf(row) })),
      ),
    isNarrow ? narrowCells(table, row, name) : wideCells(table, row, name),
  );
}

/** Return the link or the button that opens a row, if anything does. @template Row @param {Table<Row>} table @param {Row} row @param {string} key @param {ComponentChildren} name */
function drawHandle({ folding, linkTo, onOpen }, row, key, name) {
  const look = { class: "list-name row-link" };
  if (folding?.childrenOf(row).length) {
    const { opened, setOpened } = folding;
    const isOpen = opened.includes(key);
    const onClick = () => setOpened(isOpen ? opened.filter((one) => one !== key) : [...opened, key]);
    return h("button", { type: "button", ...look, "aria-expanded": isOpen, onClick }, h("span", null, name));
  }
  const href = linkTo?.(row);
  if (href) {
    return h("a", { ...look, href }, name);
  }
  return onOpen && h("button", { type: "button", ...look, onClick: () => onOpen(row) }, h("span", null, name));
}

/** @template Row @param {Table<Row>} table @param {Row} row @param {ComponentChildren} name */
function wideCells({ columns, pictureOf }, row, name) {
  return columns.map((column, index) => {
    const note = column.note?.(row);
    const lines = [index === 0 ? name : column.cell(row), note && h("div", { class: "list-note" }, note)];
    return h("td", lookOf(column), index === 0 ? besidePicture(pictureOf?.(row), lines) : lines);
  });
}

/** @template Row @param {Table<Row>} table @param {Row} row @param {ComponentChildren} name */
function narrowCells({ columns, pictureOf }, row, name) {
  /** @param {Column<Row>["place"]} place */
  const at = (place) => columns.filter((one) => one.place === place).map((one) => (one.brief ?? one.cell)(row));
  /** @param {string} look @param {ComponentChildren[]} values */
  function part(look, values) {
    const shown = values.filter((value) => value || value === 0).map((value) => h("span", null, value));
    return shown.length > 0 && h("div", { class: look }, shown);
  }
  const notes = part("list-note", [columns[0].note?.(row), ...at("note")]);
  const marks = part("list-marks", at("mark"));
  const lines = [
    h("div", { class: "list-line" }, name, part("list-figure", at("figure"))),
    (notes || marks) && h("div", { class: "list-line" }, notes, marks),
  ];
  return [
    h("td", { class: "list-long" }, besidePicture(pictureOf?.(row), lines)),
    at("action").map((buttons) => h("td", { class: "list-action" }, buttons)),
  ];
}

/** @param {ComponentChildren} picture @param {ComponentChildren} lines */
const besidePicture = (picture, lines) =>
  picture ? h("div", { class: "list-pictured" }, picture, h("div", null, lines)) : lines;

/** @template Row @param {Selection<Row>} selection @param {string[]} ids @param {string} label */
function checkbox({ selected, select }, ids, label) {
  const count = selected.size && ids.filter((id) => selected.has(id)).length;
  const checked = count > 0 && count === ids.length;
  function onChange() {
    const changed = new Set(selected);
    for (const id of ids) {
      checked ? changed.delete(id) : changed.add(id);
    }
    select(changed);
  }
  const state = { checked, indeterminate: count > 0 && !checked, disabled: ids.length === 0 };
  return h("label", null, h("input", { type: "checkbox", "aria-label": label, ...state, onChange }));
}
