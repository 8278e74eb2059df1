// Takes over what the till of version 0.1.0 left in the browser: waiting sales, and a basket.
//
// That page sold in three requests: order, payment, hand-over. Each had an idempotency key, and any of them may have
// reached the server without a response reaching the page.

import { sum, toDecimal, toUnits } from "../../shared/amounts.js";
import { EMPTY } from "../basket/basket.js";

/**
 * @import {Outcome, Post, Sale} from "./outbox.js"
 *
 * @typedef {{product_id: string, sku: string, name: string, price: string, quantity: number}} FormerLine
 * @typedef {object} FormerSale
 * @property {string} id
 * @property {string} key
 * @property {string} at
 * @property {FormerLine[]} lines
 * @property {{user_id: string, name: string} | null} customer
 * @property {string} note
 * @property {string} pickup_at
 * @property {string} [expected_total]
 * @property {string | null} method Null for an order that is not paid yet.
 * @property {import("./outbox.js").Booked | null} order
 * @property {boolean} [paid]
 * @property {{detail: string} | null} problem
 */

const NO_PRODUCT = "00000000-0000-0000-0000-000000000000";

/** So long a tab with the former page may go on sending the sales that it had read. */
const GRACE_MS = 30_000;

/**
 * Return the request of the order, exactly as the former page sent it.
 * @param {FormerSale} sale
 */
const orderRequestOf = ({ lines, customer, note, pickup_at, expected_total }) => ({
  items: lines.map(({ product_id, quantity }) => ({ product_id, quantity })),
  user_id: customer?.user_id,
  note: note || undefined,
  pickup_at: pickup_at || undefined,
  expected_total,
});

/**
 * @param {FormerSale} former
 * @returns {Sale}
 */
function convert(former) {
  const { id, key, at, lines, method, problem } = former;
  const places = Math.max(...lines.map((line) => line.price.split(".")[1]?.length ?? 0));
  const unitsOf = (/** @type {FormerLine} */ line) => toUnits(line.price, places) * BigInt(line.quantity);
  const total = former.expected_total ?? toDecimal(sum(lines.map(unitsOf)), places);
  const offline = {
    items: lines.map(({ product_id, quantity, price }) => ({ product_id, quantity, unit_price: price })),
    payments: [{ method }],
    user_id: former.customer?.user_id,
    note: former.note || undefined,
    expected_total: total,
    sold_at: at,
  };
  return {
    id,
    key,
    at,
    former,
    path: method ? "/sales" : "/orders",
    body: offline,
    notBefore: Date.now() + GRACE_MS,
    ...(problem ? { state: "refused", problem: problem.detail } : { state: "waiting" }),
    slip: {
      lines: lines.map((line) => ({ ...line, total: toDecimal(unitsOf(line), places) })),
      discounts: [],
      taxes: [],
      cards: [],
      payments: method ? [{ method, amount: total }] : [],
      total,
    },
  };
}

/**
 * Move the former page's sales into the outbox. Each leaves `storage` only once the outbox has it on disk.
 * @param {Storage} storage
 * @param {string} root The path under which the API is served.
 * @param {{keep: (sale: Sale) => Promise<void>}} outbox
 */
export async function adoptSales(storage, root, outbox) {
  for (const name of Object.keys(storage).filter((one) => one.startsWith(`${root}/counter/sale/`))) {
    const stored = storage.getItem(name);
    if (stored) {
      await outbox.keep(convert(JSON.parse(stored)));
      storage.removeItem(name);
    }
  }
}

/**
 * Finish a sale of the former page. If it has no order on the server, it is booked as `offline`, at what was paid.
 * @param {FormerSale} sale
 * @param {object} offline
 * @param {Post} post
 * @returns {Promise<Outcome>}
 */
export async function sendFormer(sale, offline, post) {
  const { key, method } = sale;
  const place = () => post("/orders", orderRequestOf(sale), `${key}.order`);
  if (!method) {
    return sale.order ? { order: sale.order } : place();
  }
  /** @type {Outcome} */
  let placed = { order: sale.order ?? undefined };
  if (!placed.order) {
    // This request can't make an order. Its refusal tells whether the key has one.
    placed = await post("/orders", { items: [{ product_id: NO_PRODUCT, quantity: 1 }] }, `${key}.order`);
    if (placed.refusal?.code === "IDEMPOTENCY_KEY_REUSED") {
      placed = await place();
    }
  }
  if (!placed.order) {
    const hasNoOrder = ["REFERENCE_INVALID", "STOCK_SHORT", "IDEMPOTENCY_KEY_SPENT"].includes(
      placed.refusal?.code ?? "",
    );
    return hasNoOrder ? post("/sales", offline, `${key}.sale`) : placed;
  }
  const path = `/orders/${placed.order.order_id}`;
  const paid = sale.paid ? placed : await post(`${path}/payment`, { method }, `${key}.payment`);
  return paid.order ? post(`${path}/fulfilment`, undefined, `${key}.fulfilment`) : paid;
}

/**
 * Return the basket that the former page left in this tab, and remove it there. A change of an order is dropped.
 * @param {Storage} storage
 * @param {string} root
 * @returns {import("../basket/basket.js").Basket}
 */
export function adoptBasket(storage, root) {
  /** @type {FormerSale | null} */
  const former = JSON.parse(storage.getItem(`${root}/counter/basket`) ?? "null");
  storage.removeItem(`${root}/counter/basket`);
  if (!former || former.order) {
    return EMPTY;
  }
  const lines = former.lines.map(({ product_id, sku, name, price, quantity }, id) => ({
    id,
    product: { product_id, sku, name, price },
    quantity,
    price,
  }));
  return { ...EMPTY, lines, customer: former.customer, note: former.note, pickupAt: former.pickup_at };
}
