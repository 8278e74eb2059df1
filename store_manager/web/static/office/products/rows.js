// The rows of the product list: which products match, and how variants fold into one row.

import { groupKeyOf } from "../../shared/families.js";
import { plain } from "../../shared/plain-text.js";
import { byOptions, compare } from "../../shared/sizes.js";
import { nameOf } from "../goods/catalogue.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @typedef {{ key: string, name: string, products: Product[], options?: string }} Row One product, or several variants of a family. */

/** @type {WeakMap<Product, string>} */
const searchTexts = new WeakMap();

/** Return the test for products that have each typed word in a name or code. @param {string} search */
export function matcherOf(search) {
  const words = plain(search).split(" ").filter(Boolean);
  return (/** @type {Product} */ product) =>
    words.every((word) => {
      if (!searchTexts.has(product)) {
        const { family, sku, barcode, barcodes, category, brand, tags, supplier } = product;
        searchTexts.set(
          product,
          plain([nameOf(product), family, sku, barcode, barcodes, category, brand, tags, supplier].join(" ")),
        );
      }
      return searchTexts.get(product)?.includes(word);
    });
}

/** Return a row for each family and for each other product, by name. @param {Product[]} products @returns {Row[]} */
export function foldVariants(products) {
  /** @type {Map<string, Product[]>} */
  const groups = new Map();
  for (const product of products) {
    const key = groupKeyOf(product);
    groups.get(key)?.push(product) ?? groups.set(key, [product]);
  }
  return [...groups]
    .map(([key, group]) =>
      group.length > 1 ? { key, name: String(group[0].family), products: group.sort(byOptions) } : rowOf(group[0]),
    )
    .sort((one, other) => compare(one.name, other.name));
}

/** @param {Product} product @returns {Row} */
const rowOf = (product) => ({ key: product.product_id, name: nameOf(product), products: [product] });

/** Return the rows to which a family opens. Each shows only its `options`. @param {Row} row @returns {Row[]} */
export const variantsOf = ({ products }) =>
  products.length > 1
    ? products.map((product) => ({ ...rowOf(product), options: Object.values(product.options ?? {}).join(", ") }))
    : [];

/**
 * Return the share of a price that the shop keeps, in percent, or null if it is unknown.
 * @param {number} price @param {string | null | undefined} cost @param {number} includedTaxPercent
 */
export function marginOf(price, cost, includedTaxPercent) {
  const net = price / (1 + includedTaxPercent / 100);
  return cost && net > 0 ? (100 * (net - Number(cost))) / net : null;
}
