// What several views need to know of the catalogue.

import { byOptions, compare } from "../../shared/sizes.js";
import { call, serverNow } from "../../ui/api.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"CompactProduct">} Product */
/** @typedef {Pick<Product, "name" | "family" | "options">} Named */

const MAX_IDS = 100;

/** Return the sale price if it applies now and is below the price. @param {Product} product */
export function salePriceOf({ price, sale_price, sale_from, sale_until }) {
  const now = serverNow();
  const isOn = (!sale_from || Date.parse(sale_from) <= now) && (!sale_until || now < Date.parse(sale_until));
  return isOn && sale_price && Number(sale_price) < Number(price) ? sale_price : null;
}

/** Return the name of a product, with those options of a variant that the name lacks. @param {Pick<Product, "name" | "options">} product */
export function nameOf({ name, options }) {
  const words = ` ${name.replace(/[,()/]/g, " ")} `.toLowerCase();
  const missing = Object.values(options ?? {}).filter((value) => !words.includes(` ${value} `.toLowerCase()));
  return [name, ...missing].join(", ");
}

/** The first cell of a product's row. @param {Pick<Product, "product_id" | "name" | "sku" | "options">} product @param {string} [view] */
export const nameCell = (product, view) =>
  h(
    "div",
    { class: "named" },
    view ? h("a", { href: href(view, product.product_id) }, nameOf(product)) : h("span", null, nameOf(product)),
    h("span", { class: "soft small" }, product.sku),
  );

/** Return every product of a selection or family. It stops early once it has more than `max`. @param {import("./facets.js").Selection & { family?: string }} filter */
export async function listAll(filter, max = Infinity) {
  /** @type {Product[]} */
  const products = [];
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"ProductPage">} */
    const page = await call("GET", "/products", { query: { ...filter, cursor, limit: 100 } });
    products.push(...page.products);
    cursor = page.next;
  } while (cursor && products.length <= max);
  return products.sort(byName);
}

/** Order products by name, and the variants of a family by their options. @param {Named} one @param {Named} other */
export const byName = (one, other) =>
  compare((one.family ?? one.name).toLowerCase(), (other.family ?? other.name).toLowerCase()) || byOptions(one, other);

/** Return those of some products that are on sale, by id. @param {string[]} ids */
export async function readProducts(ids) {
  /** @type {Map<string, Product>} */
  const found = new Map();
  for (let start = 0; start < ids.length; start += MAX_IDS) {
    const query = { ids: ids.slice(start, start + MAX_IDS).join() };
    for (const product of (await call("GET", "/products", { query, quiet: true })).products) {
      found.set(product.product_id, product);
    }
  }
  return found;
}
