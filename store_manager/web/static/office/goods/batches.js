// What the views share that book batches.

import { call, Refused, Unanswered } from "../../ui/api.js";
import { explain } from "../../ui/errors.js";

/** @import { Schema } from "../../ui/api.js" */

/** A batch of 100 lines may take the server's whole time limit. */
export const BATCH_TIMEOUT_MS = 60000;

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
