// The cells of the product list. Those of a family stand for all its variants.

import { money, number } from "../../ui/formats.js";
import { currentLocation } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { salePriceOf } from "../goods/catalogue.js";
import { showPrice, showUnits } from "../goods/units.js";
import { minimumOf } from "../stock/urgency.js";
import { photoUrl } from "./photo.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Figure, Figures } from "./figures.js" */
/** @import { Row } from "./rows.js" */

const t = texts("products");

/** @param {Pick<Row, "name" | "products">} row */
export function thumbnail({ name, products }) {
  const pictured = products.find((product) => product.photo_id);
  return pictured
    ? h("img", { class: "thumbnail", src: photoUrl(pictured), alt: "", loading: "lazy" })
    : h("span", { class: "thumbnail initial", "data-initial": [...name][0], "aria-hidden": "true" });
}

/** Return the lowest and the highest figure of a row, or only one if they look alike. @param {Row} row @param {Figure} figure @param {(value: number) => string} show */
function rangeOf({ products }, figure, show) {
  const values = products.flatMap((product) => figure(product) ?? []);
  return values.length ? [...new Set([Math.min(...values), Math.max(...values)].map(show))] : [];
}

/** @param {Row} row @param {Figure} price */
export function pricesCell(row, price) {
  const range = rangeOf(row, price, (value) => money(value));
  return range.length > 1 ? t("price_from", { price: range[0] }) : priceCell(row.products[0]);
}

/** @param {Row} row @param {Figure} margin */
export function marginCell(row, margin) {
  const range = rangeOf(row, margin, (value) => number(value, 0));
  const isLoss = row.products.some((product) => Number(margin(product)) < 0);
  return range.length > 0 && h("span", { class: isLoss ? "mark bad" : "" }, t("percent", { value: range.join("–") }));
}

/** @param {Row} row @param {Figures} figures */
export function stockCell({ products }, { stock, isCounted }, isWorded = false) {
  // The sum of a family would count the units of a pack twice.
  const kept = products.filter((product) => stock(product) !== null && !(product.pack_of && products.length > 1));
  if (kept.length === 0) {
    return null;
  }
  if (!kept.some(isCounted)) {
    return h("span", { class: "mark" }, texts("stock")("state_uncounted"));
  }
  const units = showUnits(
    kept.reduce((sum, product) => sum + Number(stock(product)), 0),
    kept[0],
  );
  const isLow = kept.some((one) => Math.max(Number(stock(one)), 0) < minimumOf(one));
  const state = kept.every((one) => Number(stock(one)) <= 0) ? "out" : isLow && "low";
  return h(
    "span",
    { class: "available" },
    state && h("span", { class: `mark ${state === "out" ? "bad" : "warn"}` }, texts("stock")(`state_${state}`)),
    state !== "out" && (isWorded ? t("in_stock", { units }) : units),
  );
}

/** The price at the current location. @param {Product} product */
export function priceCell(product) {
  if (product.open_price) {
    return h("span", { class: "soft" }, t("price_is_open"));
  }
  const price = product.prices?.[currentLocation()] ?? product.price;
  const salePrice = salePriceOf({ ...product, price });
  const regular = showPrice(price, product);
  return salePrice ? [showPrice(salePrice, product), " ", h("s", { class: "soft small" }, regular)] : regular;
}
