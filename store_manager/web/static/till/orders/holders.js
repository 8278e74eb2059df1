// The open orders for which units on hand are reserved. A sale beyond what is available takes these units.

/**
 * @import {KnownOrder} from "../offline/last-known.js"
 * @typedef {(order: KnownOrder) => Promise<{product_id: string, quantity: number}[]>} ReadLacking
 */

/** Each order that waits costs a request. The units on hand go to the oldest. */
const MAX_ASKED = 10;

/** Return the units of a stock that an order has yet to get. @param {KnownOrder} order @param {string} stockId */
const countPromised = ({ lines }, stockId) =>
  lines
    .filter((line) => (line.pack_of ?? line.product_id) === stockId)
    .reduce((sum, line) => sum + (line.quantity - line.handed_over - line.given_up) * (line.pack_units ?? 1), 0);

/**
 * Return the orders that hold units of a stock, the newest first. One that waits for all of its units holds none.
 * @param {KnownOrder[]} orders @param {string} stockId @param {ReadLacking} readLacking
 */
export async function findHolders(orders, stockId, readLacking) {
  const promised = orders
    .filter((order) => countPromised(order, stockId) > 0)
    .sort((one, other) => other.created_at.localeCompare(one.created_at));
  const asked = promised.filter((order) => order.waiting !== false).slice(-MAX_ASKED);
  /** @param {KnownOrder} order */
  async function holdsSome(order) {
    if (!asked.includes(order)) {
      return order.waiting === false;
    }
    const lacking = (await readLacking(order)).find((item) => item.product_id === stockId);
    return (lacking?.quantity ?? 0) < countPromised(order, stockId);
  }
  const holds = await Promise.all(promised.map(holdsSome));
  return promised.filter((_, index) => holds[index]);
}
