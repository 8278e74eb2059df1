// How products and their prices are written.

import { priceText } from "../shared/measures.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { nameOf, priceAt } from "./catalogue.js";
import { now } from "./offline/connection.js";

/** @import {Product} from "./catalogue.js" */

const t = texts("counter");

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
