// What the views share that book batches.

import { call, Refused, Unanswered } from "../../ui/api.js";
import { explain } from "../../ui/errors.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { OnProgress } from "../import/batches.js" */

const PAUSE_MS = 2000;
const MAX_ATTEMPTS = 30;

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

/**
 * Send a request until every line has an outcome. Throws `Unanswered` if the store stays away.
 * @template {{ lines: { outcome: string }[] }} T
 * @param {() => Promise<T>} request @param {OnProgress} onProgress
 */
export async function untilKnown(request, onProgress) {
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    try {
      const response = await request();
      if (!response.lines.some((line) => line.outcome === "unknown")) {
        return response;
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

/** Say why a line was refused. @param {unknown} problem */
export function explainProblem(problem) {
  const known = /** @type {Schema<"Problem">} */ (problem);
  return explain(new Refused(known.status, known));
}
