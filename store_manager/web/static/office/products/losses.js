// Prices that do not cover the cost. They are allowed, but they are often a slip: 5 typed for 5 %.

import { pricedAt } from "../../shared/at-location.js";
import { call, serverNow } from "../../ui/api.js";
import { money, parseMoney, shopClock } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { allLocations, currentLocation, MAIN, openLocations } from "../../ui/locations.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { includedTaxAt } from "./figures.js";

/** @import { Values } from "../../ui/form.js" */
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

/** Return a test of whether a product sells below its cost at any open location. */
export function lossTestAnywhere() {
  const codes = new Set([MAIN, ...openLocations().map((one) => one.location)]);
  const tests = [...codes].map((location) => lossTestAt(location));
  return (/** @type {Product} */ product) => tests.some((isLoss) => isLoss(product));
}

/** A sale price counts before its first day, but not after its last. @param {Product} product @param {string} location */
function lowestPrice(product, location) {
  const { price, sale_price, sale_until } = pricedAt(product, location);
  const hasEnded = sale_until && Date.parse(sale_until) <= serverNow();
  return Math.min(Number(price ?? Infinity), Number(hasEnded ? Infinity : (sale_price ?? Infinity)));
}

/** Warns in a product's form, while people type. @param {{ values: Values, cost?: string }} props `cost` is for a form without that field. */
export function LossWarning({ values, cost }) {
  const amount = (/** @type {string} */ name) => parseMoney(String(values[name] ?? ""));
  const branches = allLocations().flatMap(({ location }) => (amount(`prices.${location}`) ? location : []));
  const hasSaleEnded = values.sale_until && values.sale_until <= shopClock(serverNow());
  const product = /** @type {Product} */ ({
    ...values,
    price: amount("price"),
    sale_price: hasSaleEnded ? null : amount("sale_price"),
    sale_until: null,
    cost: cost ?? amount("cost"),
    prices: Object.fromEntries(branches.map((location) => [location, amount(`prices.${location}`)])),
  });
  const location = [MAIN, ...branches].find((one) => lossTestAt(one)(product));
  if (!location) {
    return null;
  }
  const amounts = { price: money(lowestPrice(product, location)), cost: money(String(product.cost)) };
  return h(Notice, { kind: "warn" }, t("below_cost", amounts));
}

/** A pack has the cost and the taxes of its base product. @param {{ values: Values, baseId: string, units: number }} props */
export function PackLossWarning({ values, baseId, units }) {
  const request = { path: { product_id: baseId }, quiet: true };
  const base = useLoad(() => call("GET", "/products/{product_id}", request), [baseId]).data;
  const cost = String(Number(base?.cost ?? 0) * units);
  return h(LossWarning, { values: { ...values, tax_class: base?.tax_class }, cost });
}
