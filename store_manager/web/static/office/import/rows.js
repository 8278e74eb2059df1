// Says what becomes of every row of a file.

import { Refused } from "../../ui/api.js";
import { explain } from "../../ui/errors.js";
import { decimalInput, number } from "../../ui/formats.js";
import { locationName } from "../../ui/locations.js";
import { Action } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { hasText, texts } from "../../ui/texts.js";
import { Finding } from "../section.js";
import { countRows, MAX_SHOWN_ROWS } from "./batches.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Answer, OnAnswer } from "./matching.js" */
/** @import { Outcomes, Row, Sheet } from "./batches.js" */

const t = texts("import");

const MAX_VALUE_LENGTH = 60;
const AMOUNTS = ["price", "sale_price", "cost", "purchase_cost", "store_credit", "credit_limit", "value"];
const BY_LOCATION = ["other_stocks", "prices", "reorder_points", "reorder_targets"];

/** @type {Record<string, string>} */
const MARKS = { created: "good", changed: "good", refused: "bad" };

/**
 * The refusals that an import explains in its own words, by code, and perhaps by field or batch.
 * @type {Record<string, string>}
 */
const REFUSALS = {
  COUNT_BELOW_RESERVED: "below_reserved",
  REFERENCE_INVALID: "no_such_product",
  "REFERENCE_INVALID supplier": "no_such_supplier",
  "REFERENCE_INVALID number": "no_such_order",
  "REQUEST_INVALID line": "repeated_row",
  "REQUEST_INVALID unit_cost purchases": "no_cost",
  "CONFLICT purchases": "other_order",
  "CONFLICT arrivals": "not_ordered",
  "TOO_MANY_UNITS arrivals": "too_many_units",
  "SKU_TAKEN products": "former_sku",
  VERSION_STALE: "changed_since",
};

/** @param {Schema<"SpreadsheetColumn">} column */
export const nameColumn = ({ letter, header }) => t("column", { letter, header });

/** @param {Row} row */
function nameRow({ values }) {
  const { sku, barcode, email, phone, number: document, name, supplier, location } = values;
  const own = sku ?? barcode ?? document ?? supplier ?? email ?? phone ?? name ?? t("gift_card");
  return location ? `${own} (${locationName(location)})` : own;
}

/** @param {Record<string, string | number>} values */
const listByLocation = (values) =>
  Object.entries(values)
    .map(([code, value]) => `${locationName(code)} ${typeof value === "string" ? decimalInput(value) : number(value)}`)
    .join(" / ");

/** @param {string} field */
export const nameField = (field) => (hasText("import", `field_${field}`) ? t(`field_${field}`) : field);

/** Return a field's value as a short text. @param {string} field @param {unknown} value */
export function brief(field, value) {
  if (AMOUNTS.includes(field) && typeof value === "string") {
    return decimalInput(value);
  }
  if (BY_LOCATION.includes(field) && value) {
    return listByLocation(/** @type {Record<string, string | number>} */ (value));
  }
  if (field === "status") {
    return t(`status_${String(value).toLowerCase()}`);
  }
  const text = value instanceof Object ? Object.values(value).join(" / ") : String(value ?? t("nothing_there"));
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text;
}

/** @param {Sheet} sheet @param {Row} row */
function describeChange(sheet, row) {
  const { from, values } = row;
  const to = row.to ?? {};
  if (from === null) {
    const stock = "quantity" in to && t("in_stock", { units: number(to.quantity) });
    const amount = decimalInput(to.price ?? to.balance ?? to.store_credit);
    const elsewhere = to.other_stocks && listByLocation(to.other_stocks);
    const order = to.status ? [values.supplier, brief("status", to.status)] : [];
    const received = to.received > 0 && t("received", { units: number(to.received) });
    const details = [to.name, amount, to.category, to.phone, values.sold_at, stock, elsewhere, ...order, received];
    const debt = to.debt && t("owes", { amount: decimalInput(to.debt) });
    const shown = [...details, debt, to.points && t("points", { count: to.points })].filter(Boolean);
    return `${nameRow(row)} · ${t("new_row", { values: shown.join(", ") })}`;
  }
  return `${nameRow(row)} · ${describeValues(sheet, row)}`;
}

/** Say how a row changes the values of something that exists. @param {Sheet} sheet @param {Row} row */
export function describeValues(sheet, { from, to }) {
  const changes = Object.entries(from ?? {}).map(([name, before]) => {
    if (name === "state") {
      return t("restored_row");
    }
    const own = name === "quantity" ? t("field_on_hand") : sheet.columns.find((one) => one.field === name)?.header;
    return t("change", { field: own ?? nameField(name), before: brief(name, before), after: brief(name, to?.[name]) });
  });
  return changes.join(", ");
}

/** @param {Sheet} sheet @param {Row} row @param {Schema<"Problem">} problem */
export function describeRefusal(sheet, row, problem) {
  const letter = sheet.columns.find((one) => one.field === problem.errors?.[0]?.param)?.letter ?? "";
  const param = problem.errors?.[0]?.param ?? "";
  const own =
    REFUSALS[`${problem.code} ${param} ${sheet.batch}`] ??
    REFUSALS[`${problem.code} ${param}`] ??
    REFUSALS[`${problem.code} ${sheet.batch}`] ??
    REFUSALS[problem.code];
  const reason = own ? t(own) : explain(new Refused(problem.status, problem));
  return [`${letter}${row.row}`, `${nameRow(row)} · ${reason}`];
}

/** @param {string} cell */
export const rowOf = (cell) => Number(cell.replace(/^\D+/, ""));

/** @template T @param {T[]} rows */
const first = (rows) => rows.slice(0, MAX_SHOWN_ROWS);

/** @param {string} name @param {{ row: number, message: string }[]} rows @param {(row: number) => ComponentChildren} [button] */
function listMessages(name, rows, button) {
  const shown = first(rows).map((one) => [String(one.row), one.message]);
  return listRows(name, "row", shown, rows.length, { button });
}

/**
 * @param {string} name @param {string} place @param {string[][]} rows The first ones. @param {number} count
 * @param {{ isOpen?: boolean, button?: (row: number) => ComponentChildren }} options
 */
function listRows(name, place, rows, count, { isOpen = true, button }) {
  /** @type {(import("../../ui/table.js").Column<string[]> | false)[]} */
  const columns = [
    { title: t(place), cell: (row) => row[0] },
    { title: t("what"), cell: (row) => row[1] },
    button
      ? { title: t("change_match"), hasHiddenTitle: true, isNumber: true, cell: (row) => button(rowOf(row[0])) }
      : false,
  ];
  return (
    rows.length > 0 &&
    h(
      "details",
      { open: isOpen },
      h("summary", null, `${t(name)} (${number(count)})`),
      table({ label: t(name), rows, columns }),
      count > rows.length && h("p", { class: "soft" }, t("further", { count: count - rows.length })),
    )
  );
}

/** What an owner would not expect of the file. @param {{ sheet: Sheet }} props */
export function Surprises({ sheet }) {
  const { surprises } = sheet;
  return surprises.length > 0 && h("div", { class: "notice warn" }, listMessages("rows_surprising", surprises));
}

/** Count the rows that need only an answer, and no correction. @param {Sheet} sheet */
function countWaitingRows({ wrong }) {
  const rows = new Set(wrong.filter((one) => one.refuses_row).map((one) => rowOf(one.cell)));
  for (const { cell } of wrong.filter((one) => !one.is_question)) {
    rows.delete(rowOf(cell));
  }
  return rows.size;
}

/** What the file is, and how many rows have each outcome. @param {{ sheet: Sheet, outcomes: Outcomes }} props */
export function Summary({ sheet, outcomes }) {
  const { refused, ...others } = countRows(sheet, outcomes);
  const waiting = countWaitingRows(sheet);
  const counts = Object.entries({ ...others, waiting, refused: refused - waiting }).filter(([, count]) => count > 0);
  const unread = sheet.columns.filter((one) => !one.field).map(nameColumn);
  return [
    h("p", { class: "soft file-kind" }, [t(`kind_${sheet.kind}`), sheet.program].filter(Boolean).join(" · ")),
    h(
      "dl",
      { class: "row-counts" },
      counts.map(([name, count]) =>
        h("div", { class: MARKS[name] }, h("dt", null, t(`sum_${name}`)), h("dd", null, number(count))),
      ),
    ),
    unread.length > 0 && h(Finding, { kind: "warn" }, t("unread", { columns: unread.join(", ") })),
  ];
}

/** What was guessed or converted. @param {{ sheet: Sheet }} props */
export const Notes = ({ sheet: { notes } }) =>
  notes.length > 0 &&
  h(
    "div",
    { class: "soft small" },
    notes.map((text) => h("p", null, text)),
  );

/** @param {Sheet} sheet */
export function describeColumns({ columns }) {
  const read = columns.filter((one) => one.field).map((one) => `${nameColumn(one)} → ${t(`field_${one.read_as}`)}`);
  return t("read", { columns: read.join(", ") });
}

/** The rows, the wrong ones first. @param {{ sheet: Sheet, outcomes: Outcomes, isDone: boolean, onAnswer: OnAnswer }} props */
export function Rows({ sheet, outcomes, isDone, onAnswer }) {
  /** @param {string} name @param {number} row @param {Answer} [answer] */
  const button = (name, row, answer) =>
    h(
      Action,
      { class: "bare", run: () => onAnswer(row, answer), "aria-label": t("for_row", { action: t(name), row }) },
      t(name),
    );
  const leftOut = new Set(sheet.skipped.filter((one) => one.reason === "left_out").map((one) => one.row));
  /** @param {number} row */
  const takeBack = (row) => leftOut.has(row) && button("take_row_in", row);
  // The line of an order or a sale has several rows.
  const isOneRow = !["purchases", "arrivals", "history"].includes(sheet.batch);
  const leaveOut = isDone ? undefined : (/** @type {number} */ row) => button("leave_row_out", row, { product: null });
  const { created = 0, changed = 0, refused = 0 } = outcomes.counts;
  const asked = new Set(sheet.items.filter((one) => one.status === "open").map((one) => `${one.row} ${one.message}`));
  const cells = sheet.wrong.filter((one) => !asked.has(`${rowOf(one.cell)} ${one.message}`) || !one.is_question);
  const wrong = [
    ...first(cells).map(({ cell, message, refuses_row }) => [
      cell,
      refuses_row ? message : t("without_cell", { message }),
    ]),
    ...outcomes.refused.flatMap((row) => (row.problem ? [describeRefusal(sheet, row, row.problem)] : [])),
  ];
  const changes = outcomes.changed.map((row) => [String(row.row), describeChange(sheet, row)]);
  return [
    listRows("rows_wrong", "cell", first(wrong), cells.length + refused, { button: leaveOut }),
    listMessages("rows_skipped", sheet.skipped, isDone ? undefined : takeBack),
    listRows(isDone ? "rows_done" : "rows_changed", "row", changes, created + changed, {
      isOpen: !isDone,
      button: isOneRow ? leaveOut : undefined,
    }),
  ];
}
