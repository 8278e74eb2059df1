// Sends the lines of a file in batches, and undoes them. The batches have keys that follow from the file, so a file may
// be sent again after any interruption.

import { call, Unanswered } from "../../ui/api.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Spreadsheet">} Sheet */
/** @typedef {Record<string, any>} Fields */
/** @typedef {{ row: number, values: Fields, outcome: string, from: Fields | null, to: Fields | null, problem: Schema<"Problem"> | null }} Row */
/** @typedef {(progress: { done?: number, all?: number, isWaiting?: boolean }) => void} OnProgress */

export const BATCH_LINES = 100;

const PAUSE_MS = 2000;
const MAX_ATTEMPTS = 30;
const TIMEOUT_MS = 60000;

/**
 * Send a request until every line has an outcome. Throws `Unanswered` if the store stays away.
 * @param {() => Promise<Schema<"Batch">>} request @param {OnProgress} onProgress
 */
async function untilKnown(request, onProgress) {
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    try {
      const batch = await request();
      if (!batch.lines.some((line) => line.outcome === "unknown" || line.taken_back === "unknown")) {
        return batch;
      }
    } catch (error) {
      if (!(error instanceof Unanswered)) {
        throw error;
      }
    }
    onProgress({ isWaiting: true });
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  throw new Unanswered();
}

/**
 * Return each line with its outcome. A preview leaves out the batches that were sent before.
 * @param {Sheet} sheet @param {{ isPreview: boolean, onProgress: OnProgress }} options
 */
export async function sendLines(sheet, { isPreview, onProgress }) {
  const path = /** @type {"/batches/products"} */ (`/batches/${sheet.batch}`);
  /** @type {Row[]} */
  const rows = [];
  for (let start = 0; start < sheet.lines.length; start += BATCH_LINES) {
    const index = start / BATCH_LINES;
    if (isPreview && sheet.begun.includes(index)) {
      continue;
    }
    onProgress({ done: start, all: sheet.lines.length });
    const lines = sheet.lines.slice(start, start + BATCH_LINES);
    const body = /** @type {any} */ ({ reference: sheet.reference, lines: lines.map((line) => line.values) });
    const options = isPreview ? { query: { preview: true } } : { key: `${sheet.key}-${index}` };
    const batch = await untilKnown(() => call("POST", path, { body, timeoutMs: TIMEOUT_MS, ...options }), onProgress);
    rows.push(...batch.lines.map((line, place) => /** @type {Row} */ ({ ...line, ...lines[place] })));
  }
  return rows;
}

/** Undo the batches of a reference, newest first. Count the lines by outcome. @param {string} reference @param {OnProgress} onProgress */
export async function undo(reference, onProgress) {
  /** @type {string[]} */
  const ids = [];
  let cursor = /** @type {string | null} */ (null);
  do {
    /** @type {Schema<"BatchPage">} */
    const page = await call("GET", "/batches", { query: { reference, cursor, limit: BATCH_LINES } });
    ids.push(...page.batches.map((batch) => batch.batch_id));
    cursor = page.next;
  } while (cursor);
  const outcomes = [];
  for (const [done, batch_id] of ids.entries()) {
    onProgress({ done, all: ids.length });
    const request = () => call("DELETE", "/batches/{batch_id}", { path: { batch_id }, timeoutMs: TIMEOUT_MS });
    outcomes.push(...(await untilKnown(request, onProgress)).lines.map((line) => line.taken_back));
  }
  return {
    undone: outcomes.filter((one) => one === "changed").length,
    refused: outcomes.filter((one) => one === "refused").length,
  };
}

/** Count the rows of a file by what becomes of them. Every row is in one count. @param {Sheet} sheet @param {Row[]} rows */
export function countRows(sheet, rows) {
  const count = (/** @type {string} */ outcome) => rows.filter((row) => row.outcome === outcome).length;
  const wrong = new Set(sheet.wrong.filter((one) => one.refuses_row).map((one) => one.cell.replace(/^\D+/, "")));
  return {
    created: count("created"),
    changed: count("changed"),
    unchanged: count("unchanged"),
    before: sheet.lines.length - rows.length,
    skipped: sheet.skipped.length,
    refused: count("refused") + wrong.size,
  };
}

/**
 * Return the stored values that a row replaces. Stock is left out, because every sale changes it.
 * A row that creates something replaces its absence: a colleague may just have retired the product.
 * @param {Row} row
 */
const overwrittenBy = ({ row, outcome, from }) =>
  Object.entries(outcome === "created" ? { absent: true } : (outcome === "changed" && from) || {})
    .filter(([field]) => field !== "quantity")
    .map((entry) => JSON.stringify([row, entry]));

/** Return the numbers of the rows that would now overwrite other values than a preview showed. @param {Row[]} shown @param {Row[]} now */
export function findOvertaken(shown, now) {
  const seen = new Set(shown.flatMap(overwrittenBy));
  return now.filter((row) => overwrittenBy(row).some((value) => !seen.has(value))).map((row) => row.row);
}

/** Tell whether a file would replace counts without saying when they were made, and so undo later sales. @param {Sheet} sheet */
export const hasUndatedCounts = ({ batch, lines }) =>
  ["counts", "products"].includes(batch) &&
  lines.some(({ values }) => "quantity" in values && !("counted_at" in values));
