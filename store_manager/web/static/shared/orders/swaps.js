// The references by which the entries of a swap name its other order. The store writes the first, and the till the second.

/** @import { Order } from "./refunds.js" */

export const SWAP_TO = "Swap to ";
export const SWAP_FROM = "Swap from ";

/**
 * Return the numbers of the orders that replace goods of this one, and of those whose goods it replaces.
 * @param {Order} order
 */
export function listSwapped({ entries }) {
  /** A refund copies the reference of a payment by store credit, so the kind counts too. @param {string} kind @param {string} prefix */
  function numbersIn(kind, prefix) {
    const references = entries.filter((entry) => entry.kind === kind).map((entry) => entry.reference ?? "");
    return [...new Set(references.filter((one) => one.startsWith(prefix)).map((one) => one.slice(prefix.length)))];
  }
  return { to: numbersIn("REFUND", SWAP_TO), from: numbersIn("PAYMENT", SWAP_FROM) };
}
