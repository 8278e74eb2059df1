// Prices that do not cover the cost. They are allowed, but they are often a slip: 5 typed for 5 %.

import { pricedAt } from "../../shared/at-location.js";
import { money, parseMoney } from "../../ui/formats.js";
import { allLocations, currentLocation, MAIN } from "../../ui/locations.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { includedTaxAt } from "./figures.js";

/** @import { Product } from "../goods/catalogue.js" */

const t = texts("products");
const ROUNDING = 1e-9;

/** Return a test of whether a product's price or sale price, without its taxes, is below its cost. */
export function lossTestAt(location = currentLocation()) {
  const includedTax = includedTaxAt(location);
  return (/** @type {Product} */ product) => {
    const lowest = lowestPrice(product, location);
    const net = lowest / (1 + includedTax(product) / 100);
    return !product.open_price && net + ROUNDING < Number(product.cost ?? 0);
  };
}

/** @param {Product} product @param {string} location */
function lowestPrice(product, location) {
  const { price, sale_price } = pricedAt(product, location);
  return Math.min(Number(price ?? Infinity), Number(sale_price ?? Infinity));
}

/** Warns in a product's form, while people type. @param {{ values: import("../../ui/form.js").Values }} props */
export function LossWarning({ values }) {
  const amount = (/** @type {string} */ name) => parseMoney(String(values[name] ?? ""));
  const branches = allLocations().flatMap(({ location }) => (amount(`prices.${location}`) ? location : []));
  const product = /** @type {Product} */ ({
    ...values,
    price: amount("price"),
    sale_price: amount("sale_price"),
    cost: amount("cost"),
    prices: Object.fromEntries(branches.map((location) => [location, amount(`prices.${location}`)])),
  });
  const location = [MAIN, ...branches].find((one) => lossTestAt(one)(product));
  if (!location) {
    return null;
  }
  const amounts = { price: money(lowestPrice(product, location)), cost: money(String(product.cost)) };
  return h(Notice, { kind: "warn" }, t("below_cost", amounts));
}
