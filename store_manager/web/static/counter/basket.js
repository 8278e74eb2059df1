// The basket: what somebody wants to buy, and for whom. It survives a reload of the page.

import { ROOT } from "../shop/calling.js";
import { priceOf } from "./money.js";

const PLACE = `${ROOT}/counter/basket`;
const MOST_UNITS = 1_000_000_000;

const empty = () => ({ lines: [], customer: null, note: "", pickup_at: "", order: null });
let content = { ...empty(), ...JSON.parse(sessionStorage.getItem(PLACE) ?? "{}") };
let tellOthers = () => {};

function change(next) {
  content = next;
  sessionStorage.setItem(PLACE, JSON.stringify(content));
  tellOthers();
}

/** Return one line for each product: an order has several where a price has changed between its units. */
export function byProduct(lines) {
  const merged = new Map();
  for (const line of lines) {
    const sum = { ...line };
    for (const count of ["quantity", "handed_over", "returned"]) {
      sum[count] += merged.get(line.product_id)?.[count] ?? 0;
    }
    merged.set(line.product_id, sum);
  }
  return [...merged.values()];
}

export const basket = {
  get content() {
    return content;
  },

  get lines() {
    return content.lines;
  },

  /** Call this after every change. */
  watch(changed) {
    tellOthers = changed;
  },

  add(product, quantity = 1) {
    const there = content.lines.find((line) => line.product_id === product.product_id);
    const { product_id, sku, barcode, name, currency } = product;
    const price = priceOf(product);
    const line = { product_id, sku, barcode, name, price, currency, quantity: quantity + (there?.quantity ?? 0) };
    change({
      ...content,
      lines: there ? content.lines.map((one) => (one === there ? line : one)) : [...content.lines, line],
    });
  },

  /** Set the units of a line; 0 takes it off. */
  set(productId, quantity) {
    const units = Math.min(Math.max(0, quantity), MOST_UNITS);
    const lines = content.lines.map((line) => (line.product_id === productId ? { ...line, quantity: units } : line));
    const left = lines.filter((line) => line.quantity > 0);
    change(left.length ? { ...content, lines: left } : empty());
  },

  /** Say for whom it is, when they come for it, or anything else. */
  describe(details) {
    change({ ...content, ...details });
  },

  /** Take the items of an open order in, to change them. */
  open({ order_id, number, currency, lines }) {
    const items = byProduct(lines).map(({ unit_price: price, ...line }) => ({ ...line, price, currency }));
    change({ ...empty(), lines: items, order: { order_id, number } });
  },

  clear() {
    change(empty());
  },

  /** Put back what could not be sold. */
  putBack({ lines, customer, note, pickup_at }) {
    content = { ...content, customer: content.customer ?? customer, note: content.note || note, pickup_at };
    for (const line of lines) {
      this.add(line, line.quantity);
    }
  },
};
