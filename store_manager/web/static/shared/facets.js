// The facets by which products are grouped, as in `services/shop/facets.py`.

import { identityOfCategory } from "./identities.js";

/** @typedef {"category" | "brand" | "tag" | "supplier"} Facet */
/** @typedef {{ category?: string | null, brand?: string | null, tags?: string[] | null, supplier?: string | null }} Grouped */

/** The facets that customers know, each with the list in which a promotion names it. */
export const OF_GOODS = /** @type {const} */ ([
  ["category", "categories"],
  ["brand", "brands"],
  ["tag", "tags"],
]);

/** Return the names that a product has in a facet. @param {Facet} facet @param {Grouped} product @returns {string[]} */
export function namesOf(facet, product) {
  const stored = facet === "tag" ? product.tags : product[facet];
  return stored ? [stored].flat() : [];
}

/** Return each name once, in the spelling in which it comes first. @param {string[]} names */
export function dropRepeated(names) {
  /** @type {Map<string, string>} */
  const spellings = new Map();
  for (const name of new Set(names)) {
    const key = identityOfCategory(name);
    spellings.set(key, spellings.get(key) ?? name);
  }
  return [...spellings.values()];
}

/** Return the tags in a text. Semicolons separate them, or without one, commas. @param {string | null | undefined} text */
export const parseTags = (text) =>
  dropRepeated(
    (text ?? "")
      .split(text?.includes(";") ? ";" : ",")
      .map((tag) => tag.replace(/\s+/g, " ").trim())
      .filter(Boolean),
  );

/** Return the text that `parseTags` reads as these tags. @param {string[] | null | undefined} tags */
export function writeTags(tags) {
  const all = tags ?? [];
  return all.some((tag) => tag.includes(",")) ? all.join("; ") + (all.length === 1 ? ";" : "") : all.join(", ");
}

/** Return the test for the products that have a name in a facet. @param {Facet} facet @param {string} name */
export function testOf(facet, name) {
  const wanted = identityOfCategory(name);
  /** Thousands of products share few names. @type {Map<string, boolean>} */
  const known = new Map();
  /** @param {string} own */
  function isWanted(own) {
    if (!known.has(own)) {
      known.set(own, identityOfCategory(own) === wanted);
    }
    return known.get(own);
  }
  return (/** @type {Grouped} */ product) => namesOf(facet, product).some(isWanted);
}
