// How urgently a product has to be ordered.

import { shop } from "../../ui/session.js";

/** @typedef {import("../../ui/api.js").Schema<"StockLine">} Line */

const { compare } = new Intl.Collator("en", { sensitivity: "base" });

/** @param {string} one @param {string} other */
export const isSameCategory = (one, other) => compare(one, other) === 0;

/**
 * Return the minimum of a line of the stock, which has it, or of a product. Zero is none.
 * @param {{ minimum?: number, low_stock_at?: number | null, price_per?: number | null, category?: string | null }} product
 */
export function minimumOf({ minimum, low_stock_at, price_per, category }) {
  const own = minimum ?? low_stock_at ?? null;
  if (own !== null) {
    return own;
  }
  const ofCategory = shop()?.category_minimums.find((one) => isSameCategory(one.category, category ?? ""));
  return (ofCategory?.minimum ?? shop()?.minimum_stock ?? 0) * (price_per ?? 1);
}

/** @param {Line} line */
export function stateOf(line) {
  if (line.tracked === false) {
    return "untracked";
  }
  if (!line.counted) {
    return "uncounted";
  }
  if (line.available <= 0) {
    return "out";
  }
  return line.available < minimumOf(line) ? "low" : null;
}

/** Sort by the share of its minimum that a product has left. Short products come first, uncounted ones last. @param {Line} a @param {Line} b */
export const byUrgency = (a, b) =>
  Number(b.counted) - Number(a.counted) ||
  Number(b.short > 0) - Number(a.short > 0) ||
  a.available * minimumOf(b) - b.available * minimumOf(a) ||
  a.name.localeCompare(b.name);
