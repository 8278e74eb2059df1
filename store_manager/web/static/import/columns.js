// Shows the field of each column, and keeps the fields that the user assigns.

import { html } from "../ring/elements.js";
import { say } from "../ring/texts.js";

const FIELDS = Object.keys(JSON.parse(document.getElementById("texts").textContent))
  .filter((name) => name.startsWith("field_"))
  .map((name) => name.slice("field_".length));

let assigned = {};

export const nameColumn = (column) => `${column.letter} “${column.header}”`;

/** Return the user's choices as the parameter `columns`; nothing if there are none. */
export const assignedColumns = () => (Object.keys(assigned).length ? JSON.stringify(assigned) : undefined);

export function forgetColumns() {
  assigned = {};
  document.getElementById("assign").hidden = true;
}

/** Offer a field for each column. `isQuestion` opens the list, and leaves rival columns unassigned. */
export function showColumns(columns, isQuestion) {
  const hasRival = (column) => columns.some((other) => other !== column && other.read_as === column.read_as);
  const fields = columns.map((column) => {
    const [id, key] = [`column-${column.letter}`, `@${column.letter}`];
    const options = FIELDS.map((field) => html("option", { value: field }, say(`field_${field}`)));
    const select = html("select", { id }, html("option", { value: "" }, say("not_read")), options);
    select.value = assigned[key] ?? (isQuestion && hasRival(column) ? "" : (column.read_as ?? ""));
    select.addEventListener("change", () => (assigned[key] = select.value));
    return html("div", { class: "field" }, html("label", { for: id }, nameColumn(column)), select);
  });
  document.getElementById("columns").replaceChildren(...fields);
  const list = document.getElementById("assign");
  list.hidden = false;
  list.open ||= isQuestion;
}
