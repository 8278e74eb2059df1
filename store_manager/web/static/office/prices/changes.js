// Changes of the prices of a category. The previewed prices are booked, so a repeated request can't apply a
// percentage twice. The batches of one change share their note, which ends in an id.

import { call, newKey, Unanswered } from "../../ui/api.js";
import { BATCH_TIMEOUT_MS as timeoutMs } from "../goods/batches.js";
import { listAll } from "../goods/catalogue.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Product } from "../goods/catalogue.js" */
/** @typedef {{ product: Product, from: string, to: string }} Row */
/** @typedef {{ note: string, parts: { key: string, rows: Row[] }[], refused: Schema<"BatchLine">[] }} Plan */

const REFERENCE = "Prices of a category";
const MAX_LISTED = 10;

/** @param {string} category @param {number} percent @param {string} title @returns {Promise<Plan>} */
export async function preview(category, percent, title) {
  const products = new Map((await listAll({ category })).map((product) => [product.product_id, product]));
  /** @type {Plan} */
  const plan = { note: `${title} #${newKey().slice(0, 8)}`, parts: [], refused: [] };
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
    for (const line of batch.lines.filter((one) => one.outcome === "changed")) {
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

/** Book a plan, and return its refused lines. It may be repeated. @param {Plan} plan */
export async function apply({ note, parts }) {
  const refused = [];
  for (const { key, rows } of parts) {
    const lines = rows.map((row) => ({ product_id: row.product.product_id, price: row.to }));
    const batch = await call("POST", "/batches/prices", {
      key,
      body: { reference: REFERENCE, note, lines },
      timeoutMs,
    });
    if (batch.lines.some((line) => line.outcome === "unknown")) {
      throw new Unanswered();
    }
    refused.push(...rows.filter((_, index) => batch.lines[index].outcome === "refused"));
  }
  return refused;
}

/** Return the latest changes, each with all its batches. */
export async function listChanges() {
  /** @type {Map<string, Schema<"BatchHead">[]>} */
  const byNote = new Map();
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"BatchPage">} */
    const page = await call("GET", "/batches", { query: { reference: REFERENCE, cursor, limit: 100 } });
    for (const batch of page.batches.filter((one) => one.kind === "prices")) {
      byNote.set(batch.note ?? "", [...(byNote.get(batch.note ?? "") ?? []), batch]);
    }
    cursor = page.next;
  } while (cursor && byNote.size <= MAX_LISTED);
  return [...byNote].slice(0, MAX_LISTED).map(([note, batches]) => ({ title: note.replace(/ #\w+$/, ""), batches }));
}
