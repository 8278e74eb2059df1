// What has happened to a product lately, and what is under way. Every reading is bounded, and tells if it is complete.

import { call, Refused } from "../../ui/api.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"OrderSummary">} Order */
/** @typedef {Pick<Schema<"Movement">, "reason" | "delta" | "written_off" | "order_id" | "created_at">} Movement */
/** @typedef {{ order: Order, units: number }} OrderedUnits */
/** @typedef {{ units: number, days: number, isComplete: boolean }} Sold */
/**
 * @template Row
 * @typedef {{ rows: Row[], isComplete: boolean }} Reading
 */

export const PAGE_SIZE = 100;
const MAX_PAGES = 3;
const MAX_RECENT_SALES = 5;
/** An offline sale is recorded late, so more are read than shown. */
const MAX_READ_SALES = 80;
const SOLD_DAYS = 30;
const DAY_MS = 86_400_000;

/** A release with units has put back those of a sale that failed. */
const REASONS_OF_SALES = ["FULFILLED", "HANDED_OVER", "RELEASED"];

/**
 * Read the first pages of a list.
 * @template Row
 * @param {(cursor: string | null) => Promise<{ rows: Row[], next: string | null }>} readPage
 * @param {(last: Row) => boolean} [isPastEnd] Tells that the rows from this one on are not wanted.
 * @returns {Promise<Reading<Row>>}
 */
export async function readFirstPages(readPage, isPastEnd = () => false) {
  /** @type {Row[]} */
  const rows = [];
  /** @type {string | null} */
  let cursor = null;
  for (let count = 0; count < MAX_PAGES; count++) {
    const page = await readPage(cursor);
    rows.push(...page.rows);
    cursor = page.next;
    if (!cursor || page.rows.some(isPastEnd)) {
      return { rows, isComplete: true };
    }
  }
  return { rows, isComplete: false };
}

/** @param {Movement} movement @param {number} now */
const ageInDays = ({ created_at }, now) => (now - Date.parse(created_at ?? "")) / DAY_MS;

/** @param {Movement} movement */
const unitsSoldBy = ({ reason, delta }) => (REASONS_OF_SALES.includes(reason) ? -delta : 0);

/** @param {Movement} movement */
const unitsReturnedBy = ({ reason, delta, written_off, order_id }) =>
  reason === "RETURNED" && order_id ? delta : written_off;

/**
 * Return the units sold less those returned, in 30 days or in as many whole days as the movements cover.
 * Less than a day is incomplete.
 * @param {Reading<Movement>} movements Newest first. @param {number} now @returns {Sold}
 */
export function countSold({ rows, isComplete }, now) {
  const covered = isComplete ? SOLD_DAYS : Math.floor(ageInDays(rows[rows.length - 1], now));
  const days = Math.max(covered, 1);
  const recent = rows.filter((movement) => ageInDays(movement, now) < days);
  const units = recent.reduce((sum, movement) => sum + unitsSoldBy(movement) - unitsReturnedBy(movement), 0);
  return { units, days, isComplete: covered > 0 };
}

/** Return the units by order of the sales that were recorded last. @param {Movement[]} movements */
export function findLatestSales(movements) {
  /** @type {Map<string, number>} */
  const unitsByOrder = new Map();
  for (const movement of movements) {
    if (movement.order_id && unitsSoldBy(movement)) {
      unitsByOrder.set(movement.order_id, (unitsByOrder.get(movement.order_id) ?? 0) + unitsSoldBy(movement));
    }
  }
  return new Map([...unitsByOrder].filter(([, units]) => units > 0).slice(0, MAX_READ_SALES));
}

/** Return the sales that were made last, newest first. @param {Order[]} orders */
export const newestOf = (orders) =>
  [...orders]
    .sort((one, other) => Date.parse(other.created_at) - Date.parse(one.created_at))
    .slice(0, MAX_RECENT_SALES);

/**
 * Return the orders that have units of a product, also in packs.
 * @param {Order[]} orders @param {string} productId @param {(line: Order["lines"][number]) => number} quantityOf
 * @returns {OrderedUnits[]}
 */
function withUnits(orders, productId, quantityOf) {
  /** @param {Order["lines"][number]} line */
  function unitsOf(line) {
    if (line.product_id === productId) {
      return quantityOf(line);
    }
    return line.pack_of === productId ? quantityOf(line) * (line.pack_units ?? 1) : 0;
  }
  return orders
    .map((order) => ({ order, units: order.lines.reduce((sum, line) => sum + unitsOf(line), 0) }))
    .filter(({ units }) => units > 0);
}

/** Return the open orders that have yet to hand over units of a product. @param {Order[]} orders @param {string} productId */
export const findPromised = (orders, productId) =>
  withUnits(orders, productId, (line) => line.quantity - line.handed_over - line.given_up);

/**
 * Read the latest sales of a product that has a stock, from its movements.
 * @param {string} product_id @param {string | undefined} location @param {number} now @param {boolean} mayListOrders
 * @returns {Promise<Reading<OrderedUnits> & { sold: Sold }>}
 */
export async function readSalesFromStock(product_id, location, now, mayListOrders) {
  /** @param {string | null} cursor */
  async function readPage(cursor) {
    const request = { path: { product_id }, query: { location, cursor, limit: PAGE_SIZE } };
    try {
      const { movements, next } = await call("GET", "/stocks/{product_id}/movements", request);
      return { rows: movements, next };
    } catch (error) {
      if (error instanceof Refused && error.code === "STOCK_NOT_FOUND") {
        return { rows: [], next: null };
      }
      throw error;
    }
  }
  const movements = await readFirstPages(readPage, (movement) => ageInDays(movement, now) >= SOLD_DAYS);
  const unitsByOrder = findLatestSales(movements.rows);
  const query = { ids: [...unitsByOrder.keys()].join() };
  const orders = query.ids && mayListOrders ? (await call("GET", "/orders", { query })).orders : [];
  const rows = newestOf(orders).map((order) => ({ order, units: unitsByOrder.get(order.order_id) ?? 0 }));
  return { rows, isComplete: true, sold: countSold(movements, now) };
}

/**
 * Read the latest sales of a product without movements of its own, from the shop's latest sales.
 * @param {string} productId @param {string | undefined} location @returns {Promise<Reading<OrderedUnits>>}
 */
export async function readSalesFromOrders(productId, location) {
  const { orders, next } = await call("GET", "/orders", { query: { location, limit: PAGE_SIZE } });
  const sales = orders.filter((order) => order.status === "FULFILLED");
  const rows = withUnits(sales, productId, (line) => line.quantity - line.given_up);
  return { rows: rows.slice(0, MAX_RECENT_SALES), isComplete: !next || rows.length >= MAX_RECENT_SALES };
}

/** Read the open orders at all of the caller's locations. */
export const readAllOpenOrders = () =>
  readFirstPages(async (cursor) => {
    const query = { statuses: "CONFIRMED,PAID", cursor, limit: PAGE_SIZE };
    const { orders, next } = await call("GET", "/orders", { query });
    return { rows: orders, next };
  });

/** Read the open orders of a product. @param {string} productId */
export async function readOpenOrders(productId) {
  const { rows, isComplete } = await readAllOpenOrders();
  return { rows: findPromised(rows, productId), isComplete };
}

/** Read the open purchase orders, with drafts. */
export const readAllPurchases = () =>
  readFirstPages(async (cursor) => {
    const page = await call("GET", "/purchase-orders", { query: { status: "OPEN", cursor, limit: PAGE_SIZE } });
    return { rows: page.purchase_orders, next: page.next };
  });

/** Return the units that a purchase order still expects of a line. @param {{ status: string }} order @param {{ quantity?: number | null, outstanding?: number | null }} [line] */
export const expectedOf = (order, line) => Number(order.status === "DRAFT" ? line?.quantity : line?.outstanding);

/** Read the open purchase orders, with drafts, that expect units of a product. @param {string} productId */
export async function readPurchases(productId) {
  const { rows, isComplete } = await readAllPurchases();
  const expected = rows.map((order) => {
    const line = order.items.find((item) => item.product_id === productId);
    return { order, units: expectedOf(order, line) };
  });
  return { rows: expected.filter(({ units }) => units > 0), isComplete };
}
