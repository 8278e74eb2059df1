// What a return or a cancellation pays back, and how. The page says it before it asks the store, so the arithmetic is
// that of `services/orders/refunds.py` and `entries.py`. Amounts are in minor units, before cash rounding.

import { min, sum, toUnits } from "../amounts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Order">} Order */
/** @typedef {Schema<"OrderLine">} Line */
/** @typedef {{ line: Line, quantity: number }} Units */

/** A sold gift card has a product id of zeros. It is paid out by its balance, never returned. @param {Line} line */
export const isGiftCard = (line) => /^[0-]+$/.test(line.product_id);

/** @param {Line} line */
export const unitsToHandOver = (line) => line.quantity - line.handed_over - line.given_up;

/** @param {Line} line */
export const unitsToReturn = (line) => (isGiftCard(line) ? 0 : line.handed_over - line.returned);

/** Return what can still be paid back for a line. @param {Line} line @param {number} places */
export const refundable = (line, places) =>
  isGiftCard(line) ? 0n : toUnits(line.payable, places) - toUnits(line.refunded, places);

/** Return the refund for some units of an order. @param {Order} order @param {Units[]} chosen @param {number} places */
export function refundFor(order, chosen, places) {
  const refunds = chosen.map(({ line, quantity }) => {
    const before = line.returned + line.given_up;
    /** @param {bigint} whole @param {number} units */
    const shareOf = (whole, units) => (2n * whole * BigInt(units) + BigInt(line.quantity)) / BigInt(2 * line.quantity);
    const taxes = order.prices_include_tax ? [] : line.taxes.map((tax) => toUnits(tax.amount, places));
    const parts = [toUnits(line.payable, places) - sum(taxes), ...taxes];
    const increase = sum(parts.map((whole) => shareOf(whole, before + quantity) - shareOf(whole, before)));
    return min(increase, refundable(line, places));
  });
  return sum(refunds);
}

/** Return the payments of an order, each with the method that its last correction gave it. @param {Order} order */
export const paymentsOf = ({ entries }) =>
  entries
    .filter((entry) => entry.kind === "PAYMENT")
    .map((payment) => {
      const correction = entries.findLast((one) => one.kind === "CORRECTION" && one.payment === payment.number);
      return { ...payment, method: (correction ?? payment).method };
    });

/**
 * Return how much of a refund goes back by each method. It goes to the payments, newest first.
 * @param {Order} order @param {bigint} refund @param {number} places
 * @param {bigint} [credit] What an exchange takes from the payments before the refund.
 */
export function splitByMethod(order, refund, places, credit = 0n) {
  /** @type {Map<string | null, bigint>} */
  const parts = new Map();
  let [left, creditLeft] = [refund, credit];
  for (const { number, method, amount } of paymentsOf(order).reverse()) {
    const earlier = order.entries.filter((one) => one.kind === "REFUND" && one.payment === number);
    const unrefunded = toUnits(amount, places) - sum(earlier.map((one) => toUnits(one.amount, places)));
    const credited = min(creditLeft, unrefunded);
    creditLeft -= credited;
    const part = min(left, unrefunded - credited);
    if (part) {
      parts.set(method, (parts.get(method) ?? 0n) + part);
      left -= part;
    }
  }
  return parts;
}
