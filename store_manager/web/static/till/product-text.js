// How products, their prices and their measures are written.

import { money, number } from "../ui/formats.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { nameOf, priceAt } from "./catalogue.js";
import { now } from "./connection.js";

/** @import {Product} from "./catalogue.js" */

const t = texts("counter");

/** What a thousand of each unit are called. Scales and clerks count in these. @type {Record<string, string>} */
export const LARGE_UNITS = { g: "kg", ml: "L", mm: "m" };

/** @param {string} price @param {string} [unit] @param {number} [pricePer] @param {string} [currency] */
export function priceText(price, unit, pricePer = 1, currency = undefined) {
  const amount = money(price, currency);
  return unit ? `${amount}/${pricePer === 1000 ? LARGE_UNITS[unit] : `${number(pricePer)}\u00a0${unit}`}` : amount;
}

/** @param {Product} product */
export const shelfPrice = (product) =>
  product.open_price ? t("open_price") : priceText(priceAt(product, now()), product.unit, product.price_per);

/** @param {Product} product @param {() => unknown} onClick */
export const productButton = (product, onClick) =>
  h(
    "button",
    { type: "button", onClick },
    h("span", { class: "name" }, nameOf(product)),
    h("span", { class: "sku" }, product.sku),
    h("span", { class: "number" }, shelfPrice(product)),
  );
