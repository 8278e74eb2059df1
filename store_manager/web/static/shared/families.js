import { byOptions } from "./sizes.js";

/** Return what the variants of a family share. The server, too, ignores letter case. @param {string} family */
export const familyKey = (family) => `family ${family.toLowerCase()}`;

/** Return the key of a product's family, or without one its id. @param {{product_id: string, family?: string | null}} product */
export const groupKeyOf = ({ family, product_id }) => (family ? familyKey(family) : product_id);

/**
 * Return the lines of a product's family.
 * @template {{ product: { family?: string | null } }} Line
 * @param {{ family?: string | null }} product @param {Line[]} lines
 */
export const linesOfStyle = ({ family }, lines) =>
  family ? lines.filter((line) => familyKey(line.product.family ?? "") === familyKey(family)) : [];

/** Return the value that all variants have, or undefined. @param {(string | undefined)[]} values */
export const sharedValue = (values) => (new Set(values).size === 1 ? values[0] : undefined);

/**
 * Keep the order of a list, but put the variants of a family together, in their natural order, where its first one is.
 * @template Entry
 * @param {Entry[]} entries
 * @param {(entry: Entry) => { product_id: string, family?: string | null, options?: Record<string, unknown> | null }} productOf
 */
export function inStyleOrder(entries, productOf) {
  const keyOf = (/** @type {Entry} */ entry) => groupKeyOf(productOf(entry));
  const places = new Map([...new Set(entries.map(keyOf))].map((key, place) => [key, place]));
  const placeOf = (/** @type {Entry} */ entry) => Number(places.get(keyOf(entry)));
  return [...entries].sort(
    (one, other) => placeOf(one) - placeOf(other) || byOptions(productOf(one), productOf(other)),
  );
}
