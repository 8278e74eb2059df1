// What an edit of prices means in each shop of a chain. No DOM.
//
// A product has one sale price for all shops. So a sale in one shop is stored as a promotion of that shop.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { pricedAt } from "../../shared/at-location.js";
import { salePriceOf } from "../goods/catalogue.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Edit, Values } from "./edit-lines.js" */
/** @typedef {{ locations: string[], before: string, after: string }} PriceChange */

/** How many products a promotion can name. */
export const MAX_LOCAL_PRODUCTS = 1000;

/** Return what a product costs in a shop, with its sale price if the edit is about that. @param {Product} product @param {string} location @param {string} field */
function priceAt(product, location, field) {
  const priced = pricedAt(product, location);
  return (field === "sale_price" && salePriceOf(priced)) || priced.price;
}

/**
 * Return how new values change a product's price. Shops with the same change share an entry.
 * @param {{ product: Product, values: Values }} line @param {Edit} edit @param {string[]} locations @returns {PriceChange[]}
 */
export function listPriceChanges({ product, values }, edit, locations) {
  /** @type {Map<string, PriceChange>} */
  const changes = new Map();
  for (const location of edit.isLocal ? [edit.location] : locations) {
    const before = priceAt(product, location, edit.field);
    const after = priceAt({ ...product, ...values }, location, edit.field);
    if (Number(before) !== Number(after)) {
      const key = `${Number(before)} ${Number(after)}`;
      changes.set(key, { before, after, locations: [...(changes.get(key)?.locations ?? []), location] });
    }
  }
  return [...changes.values()];
}

/** Return a line for each product that a sale in one shop makes cheaper. Its values are only shown. @param {Product[]} products @param {Edit} edit */
export function localLinesOf(products, { how, value, location, places }) {
  return products.flatMap((product) => {
    const before = toUnits(priceAt(product, location, "sale_price"), places);
    const saving =
      how === "set" ? before - toUnits(String(value), places) : (before * toUnits(String(value), 2) + 5000n) / 10000n;
    const values = { sale_price: toDecimal(before - saving, places), sale_from: null, sale_until: null };
    return saving > 0n && !product.open_price ? [{ product, values: /** @type {Values} */ (values) }] : [];
  });
}

/** Return the promotion that gives these lines their sale price. @param {{ product: Product }[]} lines @param {Edit} edit @param {string} name */
export function localPromotionOf(lines, { how, value, location }, name) {
  const goods = { name, products: lines.map((line) => line.product.product_id), locations: [location] };
  return how === "set"
    ? { ...goods, kind: /** @type {const} */ ("tiers"), steps: [{ from: 1, price: value }] }
    : { ...goods, kind: /** @type {const} */ ("each"), percent: Number(value) };
}
