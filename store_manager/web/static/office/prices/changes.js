// Changes of the prices of a category. The previewed prices are booked, so a repeated request can't apply a
// percentage twice. The batches of one change share their note, which ends in an id.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { pricedAt } from "../../shared/at-location.js";
import { places } from "../../shared/orders/labels.js";
import { call, newKey, Unanswered } from "../../ui/api.js";
import { noteOf, BATCH_TIMEOUT_MS as timeoutMs } from "../goods/batches.js";
import { listAll } from "../goods/catalogue.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Product } from "../goods/catalogue.js" */
/** @typedef {{ product: Product, from: string, to: string, line?: Schema<"ProductLine"> }} Row `line` sets the price of one location. */
/** @typedef {{ note: string, parts: { key: string, rows: Row[] }[], refused: Schema<"BatchLine">[] }} Plan */

export const REFERENCE = "Prices of a category";
const MAX_LINES = 100;

/** @param {string} category @param {number} percent @param {string} title @returns {Promise<Plan>} */
export async function preview(category, percent, title) {
  const products = new Map((await listAll({ category })).map((product) => [product.product_id, product]));
  /** @type {Plan} */
  const plan = { note: noteOf(title), parts: [], refused: [] };
  /** @type {string | undefined} */
  let cursor;
  do {
    /** @type {Schema<"Batch">} */
    const batch = await call("POST", "/batches/prices", {
      query: { preview: true },
      body: { category, percent, cursor },
      timeoutMs,
    });
    const rows = [];
    // The page changes one location at a time, so it leaves out the `prices` of the others.
    for (const line of batch.lines.filter((one) => one.outcome === "changed" && one.to?.price !== undefined)) {
      const product_id = String(line.product_id);
      const product =
        products.get(product_id) ?? (await call("GET", "/products/{product_id}", { path: { product_id } }));
      rows.push({ product, from: String(line.from?.price), to: String(line.to?.price) });
    }
    plan.parts.push(...(rows.length ? [{ key: newKey(), rows }] : []));
    plan.refused.push(...batch.lines.filter((line) => line.problem));
    cursor = batch.next ?? undefined;
  } while (cursor);
  return plan;
}

/**
 * Preview a change of the prices at one location other than the main one. Each product gets a price of its own there.
 * @param {string} location @param {string} category @param {number} percent @param {string} title
 * @returns {Promise<Plan>}
 */
export async function previewAt(location, category, percent, title) {
  const factor = 10000n + BigInt(Math.round(percent * 100));
  const rows = (await listAll({ category }))
    .filter((product) => product.category?.toLowerCase() === category.toLowerCase())
    .flatMap((product) => {
      const from = pricedAt(product, location).price;
      const to = toDecimal((toUnits(from, places()) * factor + 5000n) / 10000n, places());
      // The prices of all locations are replaced together, so the line is refused if a colleague has changed one.
      const { sku, prices } = product;
      const line = { sku, prices: { ...prices, [location]: to }, expected: { prices: prices ?? null } };
      return Number(to) === Number(from) ? [] : [{ product, from, to, line }];
    });
  const parts = Array.from({ length: Math.ceil(rows.length / MAX_LINES) }, (_, part) => ({
    key: newKey(),
    rows: rows.slice(part * MAX_LINES, (part + 1) * MAX_LINES),
  }));
  return { note: noteOf(title), parts, refused: [] };
}

/** Book a plan, and return its refused lines. It may be repeated. @param {Plan} plan */
export async function apply({ note, parts }) {
  const refused = [];
  for (const { key, rows } of parts) {
    const lines = rows.map((row) => ({ product_id: row.product.product_id, price: row.to }));
    const local = rows.flatMap((row) => row.line ?? []);
    const head = { reference: REFERENCE, note };
    const batch = await (local.length
      ? call("POST", "/batches/products", { key, body: { ...head, lines: local }, timeoutMs })
      : call("POST", "/batches/prices", { key, body: { ...head, lines }, timeoutMs }));
    if (batch.lines.some((line) => line.outcome === "unknown")) {
      throw new Unanswered();
    }
    refused.push(...rows.filter((_, index) => batch.lines[index].outcome === "refused"));
  }
  return refused;
}
