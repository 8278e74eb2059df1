// Keeps the open orders and the stock on disk, for the till to show while the server is away.
//
// Invariant: of an order, only what `summaryOf` names is kept. So the disk has no address, phone number or note.
// Nothing here redraws the till or is read for a scan.

import { listUntracked } from "../../shared/orders/untracked.js";
import { identityOfOrderNumber } from "../scan/codes.js";

/**
 * @import {Schema} from "../../ui/api.js"
 * @import {Table} from "./storage.js"
 * @typedef {ReturnType<typeof summaryOf>} KnownOrder
 * @typedef {{location: string, at: number}} Stamp Where it applies, and when the server said it, in milliseconds.
 * @typedef {Stamp & {orders: KnownOrder[], isPartial: boolean}} KnownOrders
 * @typedef {Stamp & {available: Record<string, number>}} KnownUnits
 * @typedef {Pick<Schema<"StockLine">, "product_id" | "name" | "sku" | "available" | "short">} LowLine
 * @typedef {Stamp & {stocks: LowLine[], isPartial: boolean}} KnownLow
 *
 * @typedef {object} Source Its reads give nothing if the server refuses them or is away.
 * @property {() => Stamp} stamp
 * @property {(status: "PAID" | "CONFIRMED", cursor?: string) => Promise<Schema<"OrderPage"> | undefined>} readOrders
 * @property {(cursor?: string) => Promise<Schema<"StockPage"> | undefined>} readStocks
 * @property {() => Promise<Schema<"StockLinePage"> | undefined>} readLow
 */

/** An order that is paid between the two reads is then in the second list. */
const OPEN_STATUSES = /** @type {const} */ (["CONFIRMED", "PAID"]);
const MAX_ORDER_PAGES = 5;
const ORDERS_MS = 25_000;
const STOCK_MS = 5 * 60_000;
/** A large stock is read over several refreshes, so that the tills leave the server time to sell. */
const STOCK_PAGES_AT_ONCE = 5;

/** @param {Schema<"Order"> | Schema<"OrderSummary">} order */
function summaryOf(order) {
  const { order_id, number, reference, status, location, created_at, pickup_at, waiting, customer_name } = order;
  const { currency, total, paid, due, refunded, has_address, user_id } = order;
  const lines = order.lines.map((line) => {
    const { product_id, pack_of, pack_units, name, unit, quantity, handed_over, given_up, tracked, card_id } = line;
    return { product_id, pack_of, pack_units, name, unit, quantity, handed_over, given_up, tracked, card_id };
  });
  const returns = order.returns.map(({ kind, refund }) => ({ kind, refund }));
  return {
    ...{ order_id, number, reference, status, location, created_at, pickup_at, waiting, customer_name },
    ...{ currency, total, paid, due, refunded, has_address, user_id, lines, returns },
  };
}

/** @param {{status: string}} order */
const isOpen = ({ status }) => OPEN_STATUSES.some((one) => one === status);

export class LastKnown {
  /** @type {KnownOrders | undefined} */
  #orders;
  /** Grows when a read of the orders that is under way must not be kept. */
  #generation = 0;
  #ordersAskedAt = Number.NEGATIVE_INFINITY;
  #round = { location: "", begunAt: 0, page: 0, cursor: /** @type {string | undefined} */ (undefined) };
  /** @type {Promise<unknown> | undefined} */
  #refreshing;
  #lists;
  #units;
  #source;
  /** Are called when the known orders change. @type {Set<() => void>} */
  listeners = new Set();

  /** @param {Table<any>} lists @param {Table<KnownUnits>} units One entry for each page of the stock. @param {Source} source */
  constructor(lists, units, source) {
    this.#lists = lists;
    this.#units = units;
    this.#source = source;
  }

  async open() {
    this.#orders = await this.#lists.get("orders");
  }

  get orders() {
    return this.#ifHere(this.#orders);
  }

  /** How many of the known orders have all their goods in stock. */
  get readyCount() {
    return (
      this.orders?.orders.filter((order) => order.waiting === false && listUntracked(order).length === 0).length ?? 0
    );
  }

  /** @param {string} typed A number, with or without its hyphen. */
  hasOrder(typed) {
    const wanted = identityOfOrderNumber(typed);
    return Boolean(this.orders?.orders.some(({ number }) => identityOfOrderNumber(number) === wanted));
  }

  /** @returns {Promise<KnownLow | undefined>} */
  async readLow() {
    return this.#ifHere(await this.#lists.get("low"));
  }

  /** Return the units of a product that could be sold, and when. @param {string} productId */
  async readStock(productId) {
    const known = (await this.#units.all()).filter((one) => this.#ifHere(one) && productId in one.available);
    const [newest] = known.sort((one, other) => other.at - one.at);
    return newest && { available: newest.available[productId], at: newest.at };
  }

  /** @template {Stamp} T @param {T | undefined} known */
  #ifHere(known) {
    return known?.location === this.#source.stamp().location ? known : undefined;
  }

  /** Read what is due. After a failure, what was known stays. */
  refresh() {
    this.#refreshing ??= this.#refreshOrders()
      .then(() => this.#refreshStock())
      .catch(() => {}) // a disk that refuses this refuses the catalogue too, and the till says so
      .finally(() => {
        this.#refreshing = undefined;
      });
    return this.#refreshing;
  }

  async #refreshOrders() {
    if (!this.orders || Math.abs(this.#source.stamp().at - this.#ordersAskedAt) >= ORDERS_MS) {
      await this.#readOrders();
    }
  }

  /** Read the orders even if they are not due. Return them, or nothing if the server did not tell. */
  readOrdersNow() {
    this.#generation += 1;
    return this.#readOrders();
  }

  async #readOrders() {
    const stamp = this.#source.stamp();
    const generation = this.#generation;
    /** @type {Map<string, KnownOrder>} */
    const found = new Map();
    let isPartial = false;
    for (const status of OPEN_STATUSES) {
      let cursor = /** @type {string | undefined} */ (undefined);
      let pages = 0;
      do {
        const page = await this.#source.readOrders(status, cursor);
        if (!page || generation !== this.#generation) {
          return undefined;
        }
        for (const order of page.orders) {
          found.set(order.order_id, summaryOf(order));
        }
        cursor = page.next ?? undefined;
      } while (cursor && ++pages < MAX_ORDER_PAGES);
      isPartial ||= Boolean(cursor);
    }
    this.#ordersAskedAt = stamp.at;
    const orders = [...found.values()];
    await this.#keepOrders({ ...stamp, orders, isPartial });
    return orders;
  }

  async #refreshStock() {
    const { location, at } = this.#source.stamp();
    const isUnderWay = this.#round.location === location && this.#round.cursor;
    if (!isUnderWay && !(await this.#beginRound(location, at))) {
      return;
    }
    const round = this.#round;
    for (let count = 0; count < STOCK_PAGES_AT_ONCE; count++) {
      const stamp = this.#source.stamp();
      const page = stamp.location === location && (await this.#source.readStocks(round.cursor));
      if (!page) {
        return;
      }
      const available = Object.fromEntries(page.stocks.map((stock) => [stock.product_id, stock.available]));
      await this.#units.update(`page ${round.page}`, () => ({ ...stamp, available }));
      round.begunAt ||= at;
      round.page += 1;
      round.cursor = page.next ?? undefined;
      if (!round.cursor) {
        return;
      }
    }
  }

  /** Read what is low, if the stock is due again. Tell whether it was. @param {string} location @param {number} at */
  async #beginRound(location, at) {
    if (this.#round.location === location && Math.abs(at - this.#round.begunAt) < STOCK_MS) {
      return false;
    }
    const low = await this.#source.readLow();
    if (low && this.#source.stamp().location === location) {
      this.#round = { location, begunAt: 0, page: 0, cursor: undefined };
      await this.noteLow(low);
    }
    return this.#round.location === location && this.#round.page === 0;
  }

  /** @param {KnownOrders | undefined} known */
  async #keepOrders(known) {
    this.#orders = known;
    for (const listener of this.listeners) {
      listener();
    }
    await this.#lists.update("orders", () => known).catch(() => {});
  }

  /** Keep what a view has just read, so that an order that was paid here is not shown as due. @param {Schema<"Order">} order */
  async noteOrder(order) {
    const known = this.orders;
    if (known && order.location === known.location) {
      this.#generation += 1;
      const others = known.orders.filter((one) => one.order_id !== order.order_id);
      await this.#keepOrders({ ...known, orders: isOpen(order) ? [...others, summaryOf(order)] : others });
    }
  }

  /** @param {Schema<"StockLinePage">} page */
  async noteLow({ stocks, next }) {
    const lines = stocks.map(({ product_id, name, sku, available, short }) => ({
      product_id,
      name,
      sku,
      available,
      short,
    }));
    const known = { ...this.#source.stamp(), stocks: lines, isPartial: Boolean(next) };
    await this.#lists.update("low", () => known).catch(() => {});
  }

  /** @param {string} productId @param {number} units */
  async noteStock(productId, units) {
    const known = { ...this.#source.stamp(), available: { [productId]: units } };
    await this.#units.update(productId, () => known).catch(() => {});
  }

  /** Return the customers whose names are kept, whatever the location. */
  listCustomers() {
    return (this.#orders?.orders ?? []).flatMap(({ user_id, customer_name }) => (customer_name && user_id) || []);
  }

  /** @param {Set<string>} userIds */
  async forgetCustomers(userIds) {
    const known = this.#orders;
    if (known && this.listCustomers().some((id) => userIds.has(id))) {
      this.#generation += 1;
      const orders = known.orders.map((one) =>
        userIds.has(one.user_id ?? "") ? { ...one, customer_name: null } : one,
      );
      await this.#keepOrders({ ...known, orders });
    }
  }

  /** Delete the orders, which name customers. Nobody can sign in again before the server is back. */
  async forgetOrders() {
    this.#generation += 1;
    if (this.#orders) {
      await this.#keepOrders(undefined);
    }
  }
}
