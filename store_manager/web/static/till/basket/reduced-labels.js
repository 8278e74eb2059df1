// Reduced labels: a lower price for single units. The rule is that of `services/orders/reduced_labels.py`.

import { sum, toUnits } from "../../shared/amounts.js";
import { Mistake } from "../../ui/errors.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../catalogue.js";
import { divide } from "./shares.js";

/**
 * @import {Basket, Line} from "./basket.js"
 * @typedef {{code: string, price: string}} Label
 */

const t = texts("rewards");

/** What reduced labels take off is a saving under this id, like that of a promotion. */
const REDUCED_LABELS = "4ed0ced0-0000-4000-8000-000000000000";

/**
 * Return what the labels take off these lines: one saving, or none. A label never raises a price.
 * @param {Line[]} lines @param {number} places
 * @returns {import("./promotions.js").Saving[]}
 */
export function savingsOfLabels(lines, places) {
  const saved = lines.map(({ product, quantity, price, label }) => {
    const totalAt = (/** @type {string} */ one) =>
      divide(toUnits(one, places) * BigInt(quantity), BigInt(product.price_per ?? 1));
    return label && Number(label.price) < Number(price) ? totalAt(price) - totalAt(label.price) : 0n;
  });
  const amount = sum(saved);
  return amount ? [{ promotionId: REDUCED_LABELS, name: t("reduced_label"), code: null, amount, lines: saved }] : [];
}

/**
 * Throw if a label has ended or was withdrawn since its scan, as in a basket that was parked.
 * @param {Basket} basket @param {Pick<import("../offline/labels-copy.js").LabelsCopy, "find">} labels
 */
export function requireValidLabels({ lines }, labels) {
  const ended = lines.find(({ label }) => label && !labels.find(label.code));
  if (ended) {
    throw new Mistake(t("label_ended", { name: nameOf(ended.product) }));
  }
}

/** Throw if a basket that is to become an order or a quote has a reduced label. @param {Basket} basket */
export function requireNoLabel({ lines }) {
  if (lines.some((line) => line.label)) {
    throw new Mistake(t("label_only_sold"));
  }
}
