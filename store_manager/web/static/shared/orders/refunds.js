// Reads the units and the entries of an order. The store says what a step would pay back.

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

/** Return a line of packs as one that counts the units of its base product. @param {Line} line @returns {Line} */
export function inUnits(line) {
  const { pack_of, pack_units: size, quantity, handed_over, given_up, returned_units: returned } = line;
  if (!size || !pack_of || pack_of === line.product_id) {
    return line;
  }
  const counts = { quantity: quantity * size, handed_over: handed_over * size, given_up: given_up * size, returned };
  return { ...line, ...counts, product_id: pack_of };
}

/** Tell whether an order has ever been paid in full. @param {Order} order */
export const wasSold = ({ history }) => history.some(({ status }) => status === "PAID" || status === "FULFILLED");

/** Return the payment of 0 that made an order paid, once its deposits covered its new total. @param {Order} order */
export const zeroPayment = ({ entries, received_at }) =>
  entries.find((one) => one.kind === "PAYMENT" && one.number > 1 && !Number(one.amount) && !received_at);

/** Return the refunds of what the deposits had beyond that total. They are no return. @param {Order} order */
export const excessDepositRefunds = (order) =>
  order.entries.slice(0, zeroPayment(order)?.number ?? 0).filter((one) => one.kind === "REFUND");

/** Return the payments and refunds that have moved money, each as after its last correction. @param {Order} order */
export const correctedEntries = (order) =>
  order.entries
    .filter((entry) => entry.kind !== "CORRECTION" && entry !== zeroPayment(order))
    .map((entry) => {
      const correction = order.entries
        .filter((one) => one.kind === "CORRECTION" && one.payment === entry.number)
        .at(-1);
      const { method, reference, changes_card, rounding, tendered } = correction ?? entry;
      const money = entry.kind === "PAYMENT" && { rounding, tendered };
      return { ...entry, method, reference, changes_card, ...money };
    });
