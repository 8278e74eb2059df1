// What the parts of a kit cost together, and how many kits their stock allows. No DOM.

import { sum, toUnits } from "../../shared/amounts.js";
import { pricedAt } from "../../shared/at-location.js";
import { call } from "../../ui/api.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Availability">} Availability */
/** @typedef {{ products: string[], count: number }[]} Parts */

const MAX_ASKED = 100;

/** Return the products that are on sale among these, with their stock at a location. @param {string[]} ids @param {string} [location] @returns {Promise<Availability>} */
export async function readAvailability(ids, location) {
  /** @type {Availability} */
  const all = { products: [], retired: [], stocks: [] };
  const distinct = [...new Set(ids)];
  for (let start = 0; start < distinct.length; start += MAX_ASKED) {
    const body = { product_ids: distinct.slice(start, start + MAX_ASKED), location };
    const { products, retired, stocks } = await call("POST", "/catalogue/availability", { body });
    all.products.push(...products);
    all.retired.push(...retired);
    all.stocks.push(...stocks);
  }
  return all;
}

/** Return the regular prices of the parts together, or null if one is not on sale. @param {Parts} parts @param {Availability} found @param {string} location @param {number} places */
export function costOfParts(parts, found, location, places) {
  const costs = parts.flatMap(({ products: [id], count }) => {
    const product = found.products.find((one) => one.product_id === id);
    return product ? [toUnits(pricedAt(product, location).price, places) * BigInt(count)] : [];
  });
  return costs.length === parts.length ? sum(costs) : null;
}

/** Return how many kits the stock allows, or null if no part has a stock. @param {Parts} parts @param {Availability} found */
export function countPossible(parts, found) {
  const counts = parts.flatMap(({ products: [id], count }) => {
    if (found.retired.includes(id)) {
      return [0];
    }
    const stock = found.stocks.find((one) => one.product_id === id);
    return stock ? [Math.max(0, Math.floor(stock.available / count))] : [];
  });
  return counts.length > 0 ? Math.min(...counts) : null;
}

/**
 * Return why a till no longer sells a kit at its price, or null.
 * @param {{ parts: Parts, price: string | null }} kit @param {Availability} found @param {string[]} locations @param {number} places
 */
export function problemOfKit({ parts, price }, found, locations, places) {
  if (parts.some(({ products: [id] }) => found.retired.includes(id))) {
    return "retired";
  }
  const costs = locations.map((location) => costOfParts(parts, found, location, places));
  return price !== null && costs.some((cost) => cost !== null && cost < toUnits(price, places)) ? "cheaper" : null;
}
