// What the views share that book batches.

import { call, newKey, Refused, Unanswered } from "../../ui/api.js";
import { explain } from "../../ui/errors.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {"all" | "some" | "none"} Undone How many lines of a change are undone. */
/** @typedef {{ note: string, title: string, batches: Schema<"BatchHead">[], undone?: Undone }} Change */

const MAX_LISTED = 10;

/** A batch of 100 lines may take the server's whole time limit. */
export const BATCH_TIMEOUT_MS = 60000;

/** Return the id that the next batch of the same action names, and that an undo takes. @param {Schema<"Batch">} batch */
export const actionOf = (batch) => String(batch.action_id ?? batch.batch_id);

/**
 * Send or preview one batch. Each further batch of an action has the `actionOf` the one before as its `action_id`.
 * @param {Schema<"BatchHead">["kind"]} kind
 * @param {{ lines: object[], action_id?: string, reference?: string, note?: string }} body
 * @param {{ key?: string, query?: Record<string, unknown> }} options @returns {Promise<Schema<"Batch">>}
 */
export function sendBatch(kind, body, options) {
  const path = /** @type {"/batches/products"} */ (`/batches/${kind}`);
  return call("POST", path, /** @type {any} */ ({ body, timeoutMs: BATCH_TIMEOUT_MS, ...options }));
}

/** Say why a line was refused. @param {unknown} problem */
export function explainProblem(problem) {
  const known = /** @type {Schema<"Problem">} */ (problem);
  return explain(new Refused(known.status, known));
}

/** Undo batches, and return the lines that had to stay. It may be repeated. @param {string[]} batchIds */
export async function undoBatches(batchIds) {
  const kept = [];
  for (const batch_id of batchIds) {
    const { lines } = await call("DELETE", "/batches/{batch_id}", { path: { batch_id }, timeoutMs: BATCH_TIMEOUT_MS });
    if (lines.some((line) => line.taken_back === "unknown")) {
      throw new Unanswered();
    }
    kept.push(...lines.filter((line) => line.taken_back === "refused"));
  }
  return kept;
}

/**
 * Read what an undo has achieved. A batch's head tells only that somebody tried.
 * @param {Pick<Change, "batches">} change @returns {Promise<Undone>}
 */
export async function readUndone({ batches }) {
  const lines = [];
  for (const { batch_id } of batches) {
    lines.push(...(await call("GET", "/batches/{batch_id}", { path: { batch_id } })).lines);
  }
  const changed = lines.filter((line) => line.outcome !== "unchanged" && line.outcome !== "refused");
  const standing = changed.filter((line) => line.taken_back !== "changed" && line.taken_back !== "unchanged");
  if (standing.length === 0) {
    return "all";
  }
  return changed.some((line) => line.taken_back === "changed") ? "some" : "none";
}

/** Return a mark if an undo has achieved something. @param {Undone | undefined} undone */
export const undoneMark = (undone) =>
  (undone === "all" || undone === "some") &&
  h("span", { class: "mark" }, texts("edits")(undone === "all" ? "was_undone" : "was_partly_undone"));

/** Return the note that the batches of one change share. @param {string} title */
export const noteOf = (title) => `${title} #${newKey().slice(0, 8)}`;

/** Return the latest changes, each with all its batches. @param {string} reference @returns {Promise<Change[]>} */
export async function listChanges(reference, { kinds = ["prices", "products"], limit = MAX_LISTED } = {}) {
  /** @type {Map<string, Schema<"BatchHead">[]>} */
  const byNote = new Map();
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"BatchPage">} */
    const page = await call("GET", "/batches", { query: { reference, cursor, limit: 100 } });
    for (const batch of page.batches.filter((one) => kinds.includes(String(one.kind)))) {
      byNote.set(batch.note ?? "", [...(byNote.get(batch.note ?? "") ?? []), batch]);
    }
    cursor = page.next;
  } while (cursor && byNote.size <= limit);
  return [...byNote].slice(0, limit).map(([note, batches]) => ({ note, title: note.replace(/ #\w+$/, ""), batches }));
}
