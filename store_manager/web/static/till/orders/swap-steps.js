// The calls of a swap: place the new order, cancel the old units towards it, pay it, and issue a credit note.
//
// Invariant: the cancellation decides. Before it, the old order is untouched, and a refusal cancels the new one. After
// it, the customer has the refund as store credit, points or account, until the payment spends that.
//
// A swap never changes once it is planned. Each run reads from the store how far it has come, so any tab may repeat it.

import { min, toDecimal, toUnits } from "../../shared/amounts.js";
import { SWAP_FROM, SWAP_TO } from "../../shared/orders/swaps.js";
import { call, newKey, Refused, Unanswered, versionOf } from "../../ui/api.js";
import { numberOfSlip } from "../offline/slip-numbers.js";

/**
 * @import { Schema } from "../../ui/api.js"
 * @import { Order } from "../../shared/orders/refunds.js"
 *
 * @typedef {object} Wish What the clerk has chosen.
 * @property {Schema<"OrderNew">} goods The new order, without what it takes over.
 * @property {Pick<Schema<"OrderCancellation">, "items" | "method" | "expected_due">} cancellation
 * @property {string | undefined} till
 * @property {number} places
 * @property {string[]} summary What a manager approves.
 *
 * @typedef {object} Plan
 * @property {string} id The keys of its calls begin with it.
 * @property {string} orderId
 * @property {string} number
 * @property {string | undefined} version That of the old order as the clerk saw it.
 * @property {number} entryCount The entries of that version.
 * @property {string} newNumber
 *
 * @typedef {Wish & Plan} Swap It is kept on disk, so of the customer it holds only the id.
 *
 * @typedef {{ method: string, units: bigint }} Credit What the cancellation has refunded by one method, for the new order.
 *
 * @typedef {object} Swapped
 * @property {true} isSwapped
 * @property {Order} oldOrder
 * @property {Order} newOrder
 * @property {Order["entries"]} refunds The entries of the cancellation.
 * @property {Credit[]} unspent What could not pay the new order.
 * @property {Schema<"Invoice"> | "missing" | null} creditNote It is null if the old order has no invoice.
 *
 * @typedef {object} Undone
 * @property {false} isSwapped
 * @property {Refused | "changed" | "dropped" | "lacks_address"} cause
 * @property {Order | null} leftOver The new order, if it could not be cancelled.
 */

/** @param {Order} order @param {Wish} wish @returns {Swap} */
export function planSwap(order, wish) {
  const id = newKey();
  return {
    ...wish,
    id,
    orderId: order.order_id,
    number: order.number,
    version: versionOf(order),
    entryCount: order.entries.length,
    newNumber: numberOfSlip("/orders", `${id}-order`),
  };
}

/**
 * Carry out what is left of a swap. It throws only if the swap is unfinished, and may then be run again.
 * @param {Swap} swap @returns {Promise<Swapped | Undone>}
 */
export async function runSwap(swap) {
  const { oldOrder, newOrder: found } = await readOrders(swap);
  if (found && isDecided(swap, oldOrder)) {
    return complete(swap, oldOrder, found);
  }
  if (found ? found.status === "CANCELLED" : versionOf(oldOrder) !== swap.version) {
    return dropSwap(swap, "changed");
  }
  const isPlaced = found && found.status !== "PENDING" && found.status !== "REJECTED";
  let newOrder;
  let cancelled;
  try {
    newOrder = isPlaced ? found : await place(swap, oldOrder);
    cancelled = newOrder && (await cancelUnits(swap, newOrder));
  } catch (error) {
    const refusal = asRefusal(error);
    return dropSwap(swap, refusal.code === "VERSION_STALE" ? "changed" : refusal);
  }
  return newOrder && cancelled ? complete(swap, cancelled, newOrder) : dropSwap(swap, "lacks_address");
}

/**
 * Cancel the new order. If the swap is decided, as by a call whose response was lost, complete it instead.
 * @param {Swap} swap @param {Undone["cause"]} [cause] @returns {Promise<Swapped | Undone>}
 */
export async function dropSwap(swap, cause = "dropped") {
  // A restore may have lost the old order.
  const { oldOrder, newOrder } = (await unlessGone(readOrders(swap))) ?? {};
  if (!oldOrder || !newOrder) {
    return { isSwapped: false, cause, leftOver: null };
  }
  if (isDecided(swap, oldOrder)) {
    return complete(swap, oldOrder, newOrder);
  }
  if (cause === "dropped" && versionOf(oldOrder) !== swap.version) {
    // Free goods leave no credit. The key tells whose change this is, and the version lets nothing new be cancelled.
    return runSwap(swap);
  }
  if (newOrder.status === "PENDING") {
    throw new Unanswered();
  }
  const isGone = newOrder.status === "CANCELLED" || newOrder.status === "REJECTED";
  return { isSwapped: false, cause, leftOver: isGone || (await cancelIfUnpaid(newOrder)) ? null : newOrder };
}

/** Return a refusal that a repeat would get too. Throws any other error. @param {unknown} error */
function asRefusal(error) {
  if (error instanceof Refused && error.status !== 401) {
    return error;
  }
  throw error;
}

/** @param {string} order_id */
const readOrder = (order_id) => call("GET", "/orders/{order_id}", { path: { order_id } });

/** The old order is read last, so it has the cancellation if the new one has its payment. @param {Swap} swap */
async function readOrders({ orderId, newNumber }) {
  const { orders } = await call("GET", "/orders", { query: { search: newNumber } });
  const listed = orders.find(({ number }) => number === newNumber);
  const newOrder = listed ? await readOrder(listed.order_id) : null;
  return { newOrder, oldOrder: await readOrder(orderId) };
}

/** Return the refunds that are meant to pay for the new order. @param {Swap} swap @param {Order} oldOrder */
const listCredits = ({ newNumber }, { entries }) =>
  entries.filter(({ kind, reference }) => kind === "REFUND" && reference === SWAP_TO + newNumber);

/** @param {Swap} swap @param {Order} oldOrder */
const isDecided = (swap, oldOrder) => listCredits(swap, oldOrder).length > 0;

/** Return what a call reads, or null if that does not exist. @template T @param {Promise<T>} reading */
const unlessGone = (reading) => reading.catch((error) => (error.status === 404 ? null : Promise.reject(error)));

/** Return the new order, or null if a restore has lost the address. @param {Swap} swap @param {Order} oldOrder */
async function place({ id, goods, summary }, { order_id, user_id, note, pickup_at, reference, has_address }) {
  const [customer, address] = await Promise.all([
    user_id ? unlessGone(call("GET", "/users/{user_id}", { path: { user_id } })) : null,
    has_address ? unlessGone(call("GET", "/orders/{order_id}/address", { path: { order_id } })) : null,
  ]);
  if (has_address && !address) {
    return null;
  }
  const takenOver = Object.entries({ user_id: customer?.user_id, note, pickup_at, reference, address });
  const body = { ...goods, ...Object.fromEntries(takenOver.filter(([, value]) => value)) };
  return call("POST", "/orders", { body, key: `${id}-order`, summary });
}

/** @param {Swap} swap @param {Order} newOrder */
const cancelUnits = ({ id, orderId, version, cancellation, till, summary }, newOrder) =>
  call("POST", "/orders/{order_id}/cancellations", {
    path: { order_id: orderId },
    body: { ...cancellation, swap_to: newOrder.order_id, till },
    key: `${id}-cancel`,
    version,
    summary,
  });

/** Tell whether it is cancelled. An order on which a colleague has taken money stays. @param {Order} order */
async function cancelIfUnpaid(order) {
  const options = { path: { order_id: order.order_id }, version: versionOf(order) };
  const isUnpaid = order.entries.length === 0;
  return isUnpaid && !((await call("DELETE", "/orders/{order_id}", options).catch(asRefusal)) instanceof Refused);
}

/** @param {Swap} swap @param {Order} oldOrder @param {Order} placed @returns {Promise<Swapped>} */
async function complete(swap, oldOrder, placed) {
  const credits = sumByMethod(swap, listCredits(swap, oldOrder));
  if (Number(placed.total) === 0) {
    await pay(swap, placed, "free", {});
  }
  for (const [method, units] of credits) {
    await spend(swap, oldOrder, await readOrder(placed.order_id), { method, units });
  }
  const newOrder = await readOrder(placed.order_id);
  const spent = sumSpent(swap, newOrder);
  const unspent = [...credits]
    .map(([method, units]) => ({ method, units: units - (spent.get(method) ?? 0n) }))
    .filter(({ units }) => units > 0n);
  // A colleague's later entries have another time.
  const added = oldOrder.entries.slice(swap.entryCount);
  const refunds = added.filter(({ kind, at }) => kind === "REFUND" && at === added[0].at);
  const creditNote = refunds.length > 0 ? await issueCreditNote(oldOrder, refunds[0].number) : null;
  return { isSwapped: true, oldOrder, newOrder, refunds, unspent, creditNote };
}

/** @param {Swap} swap @param {Order["entries"]} entries */
function sumByMethod({ places }, entries) {
  /** @type {Map<string, bigint>} */
  const sums = new Map();
  for (const { method, amount, rounding } of entries) {
    sums.set(String(method), (sums.get(String(method)) ?? 0n) + toUnits(amount, places) + toUnits(rounding, places));
  }
  return sums;
}

/** Return what the swap has paid of the new order, by method. @param {Swap} swap @param {Order} newOrder */
function sumSpent(swap, { entries }) {
  const payments = entries.filter(({ kind, reference }) => kind === "PAYMENT" && reference === SWAP_FROM + swap.number);
  return sumByMethod(swap, payments);
}

/**
 * Pay with a credit, once. Less may be due by now, if a colleague has changed the new order or taken a deposit.
 * @param {Swap} swap @param {Order} oldOrder @param {Order} newOrder @param {Credit} credit
 */
async function spend(swap, oldOrder, newOrder, { method, units }) {
  const payable = min(units, toUnits(newOrder.due, swap.places));
  if (payable > 0n && !sumSpent(swap, newOrder).has(method)) {
    // The order may also have a credit of its own, from before it got its customer.
    const source = method === "STORE_CREDIT" ? { store_credit: oldOrder.user_id ?? oldOrder.order_id } : { method };
    await pay(swap, newOrder, `${method}-${payable}`, { ...source, amount: toDecimal(payable, swap.places) });
  }
}

/** @param {Swap} swap @param {Order} newOrder @param {string} name The end of its key. @param {Schema<"Payment">} payment */
function pay({ id, number, till }, { order_id }, name, payment) {
  const body = { ...payment, reference: SWAP_FROM + number, till };
  return call("POST", "/orders/{order_id}/payment", { path: { order_id }, body, key: `${id}-${name}` }).catch(
    asRefusal,
  );
}

/** The store issues one for each refund, however often it is asked. @param {Order} order @param {number} entry */
async function issueCreditNote({ order_id }, entry) {
  const listing = await call("GET", "/invoices", { query: { order_id, limit: 100 }, quiet: true }).catch(asRefusal);
  const issued = listing instanceof Refused ? [] : listing.invoices;
  const cancelled = issued.filter((one) => one.is_cancellation).map((one) => one.corrects);
  if (!issued.some((one) => one.kind === "INVOICE" && !one.is_cancellation && !cancelled.includes(one.number))) {
    return null;
  }
  const note = await call("POST", "/orders/{order_id}/invoices", { path: { order_id }, body: { entry } }).catch(
    asRefusal,
  );
  return note instanceof Refused ? "missing" : note;
}
