// How urgently a product has to be ordered.

/** @typedef {import("../../ui/api.js").Schema<"StockLine">} Line */

/** The API's minimum for a product without its own: 10 pieces, or 10 of the unit of its price. */
const USUAL_MINIMUM = 10;

/** @param {{ low_stock_at?: number | null, price_per?: number | null }} line */
export const minimumOf = (line) => line.low_stock_at ?? USUAL_MINIMUM * (line.price_per ?? 1);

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
