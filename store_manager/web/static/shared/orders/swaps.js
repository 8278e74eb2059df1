// The entries of a swap name its other order in their reference. The store writes `SWAP_TO`, and the till `SWAP_FROM`.

import { call } from "../../ui/api.js";
import { correctedEntries } from "./refunds.js";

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

/** Return the number of the order from which a swap's store credit came, or to which it went. @param {Order["entries"][number]} entry */
export function swappedWith({ kind, method, reference }) {
  const prefix = kind === "PAYMENT" ? SWAP_FROM : SWAP_TO;
  return method === "STORE_CREDIT" && reference?.startsWith(prefix) ? reference.slice(prefix.length) : undefined;
}

/** @param {string} number */
export async function findOrder(number) {
  const { orders } = await call("GET", "/orders", { query: { search: number }, quiet: true });
  return orders.find((one) => one.number === number);
}

/**
 * Return the methods by which the customer has paid for a swap's new order, through all swaps. Other orders get none.
 * Points and the account are left out, because they always get their own part back.
 * @param {Order} order @param {(number: string) => Promise<Order | undefined>} find
 */
export async function traceMethods(order, find) {
  /** @type {Set<string>} */
  const methods = new Set();
  const orders = [order];
  for (const one of orders) {
    for (const payment of correctedEntries(one).filter(({ kind }) => kind === "PAYMENT")) {
      const number = swappedWith(payment);
      if (orders.some((known) => known.number === number)) {
        continue;
      }
      const former = number && (await find(number));
      if (former) {
        orders.push(former);
      } else if (payment.method && !["STORE_POINTS", "STORE_ACCOUNT"].includes(payment.method)) {
        methods.add(payment.method.trim().toUpperCase());
      }
    }
  }
  return orders.length > 1 ? [...methods] : [];
}
