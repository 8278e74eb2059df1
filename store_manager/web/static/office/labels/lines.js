// The lines of the page *Labels*, and how many labels each one begins with.

import { parseWhole } from "../../ui/formats.js";
import { MAX_LABELS } from "./links.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Wanted } from "./links.js" */
/**
 * A line with its `own` code and price stands beside the product's usual line. So its product has an id of its own.
 * @typedef {{ product: Product & { isKit?: boolean }, typed: string, own?: { product_id: string, price: string } }} Line
 */

/** Read a typed number of labels, or return null. Nothing is 0. @param {string} typed */
export function parseCopies(typed) {
  const copies = parseWhole(typed.trim() || "0");
  return copies !== null && copies >= 0 && copies <= MAX_LABELS ? copies : null;
}

/** Goods by weight get one label, however much there is. @param {Product} product @param {number} units */
const labelsFor = (product, units) => (units > 0 ? String(product.unit ? 1 : units) : "");

/**
 * Return the line of a product that nobody has given a number: one label, but none for a sold-out variant.
 * @param {Product} product @param {Map<string, number>} available @returns {Line}
 */
export function proposeLine(product, available) {
  const isSoldOut = product.family && (available.get(product.product_id) ?? 1) <= 0;
  return { product, typed: isSoldOut ? "" : "1" };
}

/** @param {Product} product @param {Wanted} wanted @param {Map<string, number>} available @returns {Line} */
export function wantedLine(product, { copies, code, price }, available) {
  if (code && price) {
    const relabelled = { ...product, product_id: `${product.product_id} ${code}`, family: null, barcode: code };
    return { product: relabelled, typed: String(copies ?? 1), own: { product_id: product.product_id, price } };
  }
  return copies === undefined ? proposeLine(product, available) : { product, typed: labelsFor(product, copies) };
}

/** Give each line with a stock one label for each unit. @param {Line[]} lines @param {Map<string, number>} available */
export const matchStock = (lines, available) =>
  lines.map((line) => {
    const units = available.get(line.product.product_id);
    return units === undefined ? line : { ...line, typed: labelsFor(line.product, units) };
  });

/** Put new lines first. A product that is listed already keeps its number. @param {Line[]} lines @param {Line[]} added */
export function addLines(lines, added) {
  const listed = new Set(lines.map((line) => line.product.product_id));
  return [...added.filter((line) => !listed.has(line.product.product_id)), ...lines];
}

/** Make one entry of those that name the same label, as two rows of a delivery's file may. @param {Wanted[]} wanted */
export function joinWanted(wanted) {
  /** @type {Map<string, Wanted>} */
  const joined = new Map();
  for (const one of wanted) {
    const key = `${one.product_id} ${one.code ?? ""}`;
    const before = joined.get(key)?.copies;
    joined.set(key, before ? { ...one, copies: before + (one.copies ?? 0) } : one);
  }
  return [...joined.values()];
}

/**
 * Return the units of a document's step, or without its number those of the latest delivery.
 * A file books a delivery in several steps if it repeats a product. These have the same note.
 * @param {{ step?: number | null, action?: string | null, note?: string | null, items: { product_id?: string | null, quantity?: number | null }[] }[]} steps
 * @param {number} number @returns {Wanted[]}
 */
export function listArrived(steps, number) {
  const arrivals = steps.filter((step) => step.action === "ARRIVAL");
  const last = arrivals.at(-1);
  const isOfLatest = (/** @type {(typeof steps)[number]} */ step) =>
    step === last || (step.note && step.note === last?.note);
  return arrivals
    .filter((step) => (number ? step.step === number : isOfLatest(step)))
    .flatMap((step) => step.items)
    .flatMap(({ product_id, quantity }) => (quantity ? [{ product_id: String(product_id), copies: quantity }] : []));
}
