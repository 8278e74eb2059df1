// The notes of an order's lines, such as serial numbers, in a form and in a request.

/** @import { Values } from "../../ui/form.js" */
/** @import { Line, Units } from "./refunds.js" */

export const MAX_ITEM_NOTE_LENGTH = 200;
export const MAX_LINE_NOTE_LENGTH = 2000;

/** More pieces than this share one field. */
const MAX_FIELDS = 10;

/** Return the name of a line's field. A handover has one for each piece. @param {Line} line @param {number} [piece] */
export const noteName = (line, piece = 0) => `note_${line.line}_${piece}`;

/** Return the lines to which a form gives another note. @param {Line[]} lines @param {Values} values */
export const changedNotes = (lines, values) =>
  lines
    .map((line) => ({ line, note: /** @type {string | null} */ (values[noteName(line)] || null) }))
    .filter(({ line, note }) => note !== line.note);

/** Return the names of the fields for units that are handed over. @param {Units} units */
export const noteNames = ({ line, quantity }) =>
  Array.from({ length: line.unit || quantity > MAX_FIELDS ? 1 : quantity }, (_, piece) => noteName(line, piece));

/** Return the name of a field that repeats another one of these units, as after a double scan. @param {Units} units @param {Values} values */
export const findRepeatedNote = (units, values) =>
  noteNames(units).find(
    (name, piece, names) => values[name] && names.slice(0, piece).some((one) => values[one] === values[name]),
  );

/** Split units so that each part has one of the typed notes. @param {Units} units @param {Values} values @returns {(Units & { note?: string })[]} */
export function splitByNote(units, values) {
  const notes = noteNames(units).flatMap((name) => values[name] || []);
  if (notes.length === 0) {
    return [units];
  }
  const withFirstNote = units.quantity - notes.length + 1;
  return notes.map((note, index) => ({ line: units.line, quantity: index === 0 ? withFirstNote : 1, note }));
}
