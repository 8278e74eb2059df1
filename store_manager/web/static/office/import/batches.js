// Sends the lines of a file in batches. The batches have keys that follow from the file, so a file may be sent again
// after any interruption.

import { actionOf, sendBatch, untilKnown } from "../goods/batches.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Spreadsheet">} Sheet */
/** @typedef {Record<string, any>} Fields */
/** @typedef {{ row: number, values: Fields, outcome: string, from: Fields | null, to: Fields | null, problem: Schema<"Problem"> | null }} Row */
/** @typedef {(progress: { done?: number, all?: number, isWaiting?: boolean }) => void} OnProgress */
/**
 * What becomes of the lines of a file. A file may have 100,000 rows, so only the first ones are kept.
 * @typedef {object} Outcomes
 * @property {Record<string, number>} counts
 * @property {string} [actionId] What undoes them, once they are sent.
 * @property {Row[]} changed
 * @property {Row[]} refused
 * @property {string[]} [lostPromotions] Those that name a category which a product leaves.
 * @property {Pick<Schema<"Batch">, "put_aside">[]} [arrivals] By batch, the orders that its goods are for.
 * @property {{ product_id: string, copies: number }[]} [received] The units that a delivery has added, for their labels.
 * @property {string[]} [orderIds] The purchase orders against which it has added them.
 * @property {(Fields | null)[][]} seen By batch and line, the values that were replaced, or would be.
 */

export const BATCH_LINES = 100;
export const MAX_SHOWN_ROWS = 200;

/** The batches whose lines take `expected`. */
const COMPARED_BATCHES = ["products", "prices", "customers", "suppliers", "arrivals"];

/**
 * Send the lines of a file, and return what becomes of them. A preview leaves out the lines that were done before.
 * With `preview`, this is the import: a line is refused if somebody has changed its values since that preview.
 * `countedAt` dates the counts that have no time. It is no part of the lines, so a repeated file keeps its keys.
 * @param {Sheet & { note?: string }} sheet @param {{ preview?: Outcomes, countedAt?: string, onProgress: OnProgress }} options
 */
export async function sendLines(sheet, { preview, countedAt, onProgress }) {
  const seen = preview && COMPARED_BATCHES.includes(sheet.batch) ? preview.seen : [];
  const retried = new Set(sheet.retried);
  /** @type {Outcomes} */
  const outcomes = { counts: {}, changed: [], refused: [], seen: [] };
  for (let start = 0; start < sheet.lines.length; start += BATCH_LINES) {
    const index = start / BATCH_LINES;
    const lines = sheet.lines.slice(start, start + BATCH_LINES);
    const isShown = lines.map((_, place) => preview || !sheet.begun.includes(index) || retried.has(start + place));
    if (!isShown.some(Boolean)) {
      continue;
    }
    onProgress({ done: start, all: sheet.lines.length });
    const sent = lines.map(({ values }, place) => ({ expected: seen[index]?.[place], ...values }));
    const body = { action_id: outcomes.actionId, reference: sheet.reference, note: sheet.note, lines: sent };
    const query = { counted_at: countedAt };
    const options = preview ? { query, key: `${sheet.key}-${index}` } : { query: { ...query, preview: true } };
    const batch = await untilKnown(() => sendBatch(sheet.batch, body, options), onProgress);
    if (preview) {
      outcomes.actionId = actionOf(batch);
    }
    const lost = batch.lines.flatMap((line) => line.lost_promotions ?? []);
    outcomes.lostPromotions = [...new Set([...(outcomes.lostPromotions ?? []), ...lost])];
    if (batch.put_aside !== undefined) {
      outcomes.arrivals = [...(outcomes.arrivals ?? []), { put_aside: batch.put_aside }];
    }
    if (preview && sheet.kind === "delivery") {
      noteReceived(outcomes, batch, lines);
    }
    outcomes.seen[index] = batch.lines.map((line) => line.from);
    for (const [place, line] of batch.lines.entries()) {
      if (isShown[place]) {
        noteRow(outcomes, /** @type {Row} */ ({ ...line, ...lines[place] }));
      }
    }
  }
  return outcomes;
}

/** @param {Outcomes} outcomes @param {Schema<"Batch">} batch @param {{ values: Fields }[]} lines */
function noteReceived(outcomes, batch, lines) {
  outcomes.received ??= [];
  outcomes.orderIds ??= [];
  for (const [place, { outcome, product_id, to }] of batch.lines.entries()) {
    const { delta } = lines[place].values;
    if (outcome !== "refused" && to?.purchase_order_id) {
      outcomes.orderIds.push(String(to.purchase_order_id));
    } else if (outcome !== "refused" && product_id && delta > 0) {
      outcomes.received.push({ product_id, copies: delta });
    }
  }
}

/** Count a row, and keep it if it is among the first of its kind. @param {Outcomes} outcomes @param {Row} row */
function noteRow({ counts, changed, refused }, row) {
  counts[row.outcome] = (counts[row.outcome] ?? 0) + 1;
  const shown = row.outcome === "refused" ? refused : changed;
  if (row.problem && row.outcome !== "refused" && refused.length < MAX_SHOWN_ROWS) {
    refused.push(row); // its stock was not counted at one of several locations
  }
  if (row.outcome !== "unchanged" && shown.length < MAX_SHOWN_ROWS) {
    shown.push(row);
  }
}

/** Count the rows of a file by what becomes of them. Every row is in one count. @param {Sheet} sheet @param {Outcomes} outcomes */
export function countRows(sheet, { counts: { created = 0, changed = 0, unchanged = 0, refused = 0 } }) {
  const wrong = new Set(sheet.wrong.filter((one) => one.refuses_row).map((one) => one.cell.replace(/^\D+/, "")));
  return {
    created,
    changed,
    unchanged,
    before: sheet.lines.length - created - changed - unchanged - refused,
    skipped: sheet.skipped.length,
    refused: refused + wrong.size,
  };
}

/** Tell whether a file would replace counts without saying when they were made, and so undo later sales. @param {Sheet} sheet */
export const hasUndatedCounts = ({ batch, lines }) =>
  ["counts", "products"].includes(batch) &&
  lines.some(({ values }) => "quantity" in values && !("counted_at" in values));
