// What the store will keep from a refund for points that are spent, as in `services/money/loyalty.py`. Amounts are in
// minor units, and a point is worth one.

import { min, sum, toUnits } from "../../shared/amounts.js";
import { refundable, splitByMethod, unpacked, zeroPayment } from "../../shared/orders/refunds.js";
import { divide, share } from "../basket/shares.js";

/** @import { Order, Units } from "../../shared/orders/refunds.js" */
/** @typedef {{ refund: bigint, chosen?: Units[], credit?: bigint }} Payback An exchange spends `credit` before `refund` is paid out. */

const POINTS = "STORE_POINTS";

/** Return the taxes in the part of a refund that is not paid in points. @param {Units[]} chosen @param {bigint[]} parts Points, then money. @param {number} places */
function taxesInMoney(chosen, parts, places) {
  /** @type {Map<string, bigint>} */
  const taxes = new Map();
  for (const { line, quantity } of chosen.map(unpacked)) {
    for (const { code, amount } of line.taxes) {
      const upTo = (/** @type {number} */ units) =>
        divide(toUnits(amount, places) * BigInt(line.returned + line.given_up + units), BigInt(line.quantity));
      taxes.set(code, (taxes.get(code) ?? 0n) + upTo(quantity) - upTo(0));
    }
  }
  return sum([...taxes.values()].map((tax) => share(tax, parts)[1]));
}

/**
 * Return the points that a part of an order takes back, or null if only the store can tell.
 * @param {Order} order @param {Units[]} chosen @param {bigint[]} parts Points, then money. @param {number} places
 */
function takenBackBy(order, chosen, parts, places) {
  const { points, points_rule: rule, entries, returns } = order;
  if (!rule || chosen.length === 0 || returns.some(({ items }) => items.some((item) => !item.quantity))) {
    return null;
  }
  const inPoints = entries.filter((one) => one.method === POINTS).map((one) => one.number);
  const earlier = entries
    .slice(zeroPayment(order)?.number ?? 0)
    .filter((one) => one.kind === "REFUND" && !inPoints.includes(one.payment ?? 0))
    .map((one) => toUnits(one.amount, places) - sum(one.taxes.map((tax) => toUnits(tax.amount, places))));
  const net = sum(earlier) + parts[1] - taxesInMoney(chosen, parts, places);
  return (
    min((net / toUnits(rule.per, places)) * BigInt(rule.points), BigInt(points.earned)) - BigInt(points.taken_back)
  );
}

/**
 * Return the money that is kept from a refund, or null if some may be kept and only the store can tell.
 * @param {Order} order @param {Payback} payback @param {bigint} balance Negative if points are missing. @param {number} places
 */
export function keptForPoints(order, { refund, chosen = [], credit = 0n }, balance, places) {
  const { earned, taken_back } = order.points;
  const [left, whole] = [BigInt(earned - taken_back), refund + credit];
  const inPoints = splitByMethod(order, whole, places).get(POINTS) ?? 0n;
  const payout = min(refund, whole - inPoints);
  if (payout <= 0n || !earned || balance + inPoints >= left) {
    return 0n;
  }
  if (order.flags.some(({ kind }) => kind === "TOTAL" || kind === "CARD") || (credit && inPoints)) {
    return null;
  }
  const taken =
    whole >= refundable(order, places) ? left : takenBackBy(order, chosen, [inPoints, whole - inPoints], places);
  if (taken === null) {
    return null;
  }
  const missing = min(taken - inPoints - balance, taken + BigInt(taken_back));
  return missing > 0n ? min(missing, payout) : 0n;
}
