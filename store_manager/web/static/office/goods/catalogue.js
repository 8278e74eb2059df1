// What several views need to know of the catalogue.

import { call, serverNow } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { language } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Product">} Product */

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

/** Return every product of a category or family. @param {{ category?: string, family?: string }} filter */
export async function listAll(filter) {
  /** @type {Product[]} */
  const products = [];
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"ProductPage">} */
    const page = await call("GET", "/products", { query: { ...filter, cursor, limit: 100 } });
    products.push(...page.products);
    cursor = page.next;
  } while (cursor);
  return products.sort((a, b) => nameOf(a).localeCompare(nameOf(b), language, { numeric: true }));
}

/** The categories by their names in lower case, and the products that were read for them. */
const known = { categories: /** @type {Map<string, string>} */ (new Map()), productIds: new Set() };

/** @param {string | null} category */
export function noteCategory(category) {
  if (category && !known.categories.has(category.toLowerCase())) {
    known.categories.set(category.toLowerCase(), category);
  }
}

/** The API has no list of categories. So this reads all products once, and later only the new ones, which come first. */
async function readCategories() {
  const headers = { "X-Fields": "products{product_id,category}" };
  const ids = [];
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"ProductPage">} */
    const page = await call("GET", "/products", { query: { cursor, limit: 100 }, headers, quiet: true });
    for (const { product_id, category } of page.products) {
      noteCategory(category);
      ids.push(product_id);
    }
    onRead();
    cursor = page.products.some((product) => known.productIds.has(product.product_id)) ? null : page.next;
  } while (cursor);
  known.productIds = new Set([...known.productIds, ...ids]);
}

/** Draws the component that shows the categories. */
let onRead = () => {};

/** @type {Promise<void> | null} */
let reading = null;

/** Return the categories that are known so far, in alphabetical order, and draw the component again as more arrive. */
export function useCategories() {
  const [, redraw] = useState({});
  onRead = () => redraw({});
  const load = useLoad(() => {
    reading ??= readCategories().finally(() => {
      reading = null;
    });
    return reading;
  }, []);
  return { ...load, data: [...known.categories.values()].sort((a, b) => a.localeCompare(b, language)) };
}
