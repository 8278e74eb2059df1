// Notes a step of an order while it has no response, so that the till can say after a closed tab what became of it.

import { Unanswered } from "../../ui/api.js";

/**
 * @typedef {object} SentStep
 * @property {string} orderId
 * @property {string} number
 * @property {number} at
 * @property {string} label What the clerk has pressed.
 * @property {{ entries: number, returns: number, ends: boolean }} [before] For a refund: the order's counts, and whether the step ends it.
 * @property {string} [newNumber] For a new order: the number that it would have.
 */

const STORAGE_KEY = "counter/sent-steps";

/** @returns {SentStep[]} */
const read = () => JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]");

let interrupted = read();

/** Return the steps that an earlier page has left without a response. */
export const listInterrupted = () => interrupted;

/** Replace or remove the note of an order. @param {string} orderId @param {SentStep} [step] */
export function noteStep(orderId, step) {
  const isOther = (/** @type {SentStep} */ one) => one.orderId !== orderId;
  interrupted = interrupted.filter(isOther);
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify([...read().filter(isOther), ...(step ? [step] : [])]));
  } catch {
    // A full disk must not keep the clerk from the outcome of the step.
  }
}

/** Remove this page's own note of an order, because the clerk sees the order as it is now. @param {string} orderId */
export function noteSeen(orderId) {
  if (!interrupted.some((one) => one.orderId === orderId)) {
    noteStep(orderId);
  }
}

/** Remove the note of an order once its request has a response. @template T @param {string} orderId @param {Promise<T>} request */
export async function awaitStep(orderId, request) {
  try {
    const result = await request;
    noteStep(orderId);
    return result;
  } catch (error) {
    if (!(error instanceof Unanswered)) {
      noteStep(orderId);
    }
    throw error;
  }
}
