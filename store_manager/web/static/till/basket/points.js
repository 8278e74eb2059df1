// The loyalty points that a sale earns, by the server's rule, so that a till can name them without the server.

import { sum, toUnits } from "../../shared/amounts.js";

/** @typedef {{points: number, per: string}} Rule So many points for each whole `per` of goods without taxes. */

/**
 * Gift cards earn nothing, and neither does the share of the goods that points have paid.
 * @param {{cards: {amount: string}[]}} basket
 * @param {{total: bigint, taxes: Record<string, bigint>, loyalty?: Rule | null}} priced
 * @param {{method: string, amount: bigint}[]} paid
 * @param {number} places
 */
export function pointsEarned({ cards }, { total, taxes, loyalty }, paid, places) {
  const goods = total - sum(cards.map(({ amount }) => toUnits(amount, places)));
  const net = goods - sum(Object.values(taxes));
  const inMoney = goods - sum(paid.filter(({ method }) => method === "STORE_POINTS").map(({ amount }) => amount));
  if (!loyalty || net <= 0n || inMoney <= 0n) {
    return 0;
  }
  return Number((net * inMoney) / (goods * toUnits(loyalty.per, places))) * loyalty.points;
}
