// Notes a step while it has no response, so that the till can say after a closed tab what became of it.

import { serverNow, Unanswered } from "../../ui/api.js";

/**
 * @typedef {object} Step
 * @property {string} label What the clerk has pressed.
 * @property {{ order_id: string, number: string }} [order] The order at which the step began.
 * @property {Evidence} evidence
 *
 * @typedef {Step & { subject: string, at: number }} SentStep A `subject`, such as an order's id, has at most one note.
 */
/**
 * What the store shows only if it has recorded a step. `entries` and `returns` count those that the order had before.
 * @typedef {OrderChange | NewOrder | DebtPayment | CashMovement} Evidence
 * @typedef {{ kind: "return" | "end" | "correction" | "change" | "exchange", orderId: string, entries: number, returns: number, saleId?: string }} OrderChange
 * @typedef {{ kind: "new_order", orderId: string }} NewOrder
 * @typedef {{ kind: "debt_payment", userId: string, paymentId: string }} DebtPayment
 * @typedef {{ kind: "cash", till: string, shift: number, figure: "float_added" | "cash_in" | "cash_out", before: string }} CashMovement
 */

const STORAGE_KEY = "counter/sent-steps";

/** @returns {SentStep[]} */
const read = () => JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]");

let interrupted = read();

/** Return the steps that an earlier page has left without a response. */
export const listInterrupted = () => interrupted;

/** Replace or remove the note of a subject. @param {string} subject @param {Step} [step] */
export function noteStep(subject, step) {
  const isOther = (/** @type {SentStep} */ one) => one.subject !== subject;
  const added = step ? [{ ...step, subject, at: serverNow() }] : [];
  interrupted = interrupted.filter(isOther);
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify([...read().filter(isOther), ...added]));
  } catch {
    // A full disk must not keep the clerk from the outcome of the step.
  }
}

/**
 * Note a step that changes an order, as the page shows it.
 * @param {import("../../shared/orders/refunds.js").Order} order @param {string} label
 * @param {OrderChange["kind"]} kind @param {string} [saleId] The id that an exchange's sale would have.
 */
export function noteChange({ order_id, number, entries, returns }, label, kind, saleId) {
  const evidence = { kind, orderId: order_id, entries: entries.length, returns: returns.length, saleId };
  noteStep(order_id, { label, order: { order_id, number }, evidence });
}

/** Remove this page's own note of an order, because the clerk sees the order as it is now. @param {string} orderId */
export function noteSeen(orderId) {
  if (!interrupted.some((one) => one.subject === orderId)) {
    noteStep(orderId);
  }
}

/** Remove the note of a subject once its request has a response. @template T @param {string} subject @param {Promise<T>} request */
export async function awaitStep(subject, request) {
  try {
    const result = await request;
    noteStep(subject);
    return result;
  } catch (error) {
    if (!(error instanceof Unanswered)) {
      noteStep(subject);
    }
    throw error;
  }
}
