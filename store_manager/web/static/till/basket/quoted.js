// What a saved quote gives to a basket. The rules are those of `services/orders/quoted_baskets.py`.

import { sum, toUnits } from "../../shared/amounts.js";
import { divide } from "./shares.js";

/**
 * @import {Basket, Line} from "./basket.js"
 * @import {Saving} from "./promotions.js"
 * @typedef {import("../../ui/api.js").Schema<"SavedQuote">} Quote
 */

/** @param {Line} line */
export const isQuoted = (line) => line.quoteLine !== undefined;

/** Tell whether the basket has every unit of its quote. @param {Basket} basket */
export const isWholeQuote = ({ quote, lines }) =>
  Boolean(
    quote?.lines.every(({ quantity }, at) => lines.some((one) => one.quoteLine === at && one.quantity === quantity)),
  );

/** Return the basket without its quote. `reprice` then gives it today's prices. @param {Basket} basket @returns {Basket} */
export const withoutQuote = ({ quote: _, ...basket }) => ({
  ...basket,
  lines: basket.lines.map(({ quoteLine: _line, ...line }) => line),
});

/**
 * Put units on the lines of the quote that still have room for them. Return the basket and the units that are left.
 * @param {Basket} basket @param {Omit<Line, "quoteLine">} units Its `id` is the first free one.
 */
export function fillQuote(basket, units) {
  const { product } = units;
  let { lines } = basket;
  let left = units.quantity;
  for (const [quoteLine, quoted] of basket.quote?.lines.entries() ?? []) {
    const present = lines.find((line) => line.quoteLine === quoteLine);
    const fits = quoted.product_id === product.product_id && (!product.open_price || quoted.unit_price === units.price);
    const hasOtherNote = present && units.note !== undefined && units.note !== present.note;
    const taken = fits && !hasOtherNote ? Math.min(left, quoted.quantity - (present?.quantity ?? 0)) : 0;
    if (taken > 0) {
      const id = units.id + lines.length - basket.lines.length;
      lines = present
        ? lines.map((line) => (line === present ? { ...line, quantity: line.quantity + taken } : line))
        : [...lines, { ...units, id, quantity: taken, price: quoted.unit_price, quoteLine }];
      left -= taken;
    }
  }
  return { basket: { ...basket, lines }, left };
}

/** Return each line's share of the quote's discounts, for the lines that have one. @param {Basket} basket @param {number} places */
export const quotedDiscounts = ({ quote, lines }, places) =>
  lines.flatMap(({ quoteLine, quantity }, line) => {
    const quoted = quoteLine === undefined ? undefined : quote?.lines[quoteLine];
    const amount = quoted && divide(toUnits(quoted.discount, places) * BigInt(quantity), BigInt(quoted.quantity));
    return amount ? [{ amount, line }] : [];
  });

/** Return the savings that the quote has fixed. Only the whole quote has them. @param {Basket} basket @param {number} places @returns {Saving[]} */
export function keptSavings(basket, places) {
  const savings = basket.quote && isWholeQuote(basket) ? basket.quote.savings : [];
  return [...new Map(savings.map((one) => [one.promotion_id, one])).values()].map(({ promotion_id, name, code }) => {
    const lines = basket.lines.map(({ quoteLine }) => {
      const saving = savings.find((one) => one.promotion_id === promotion_id && one.line === quoteLine);
      return saving ? toUnits(saving.amount, places) : 0n;
    });
    return { promotionId: promotion_id, name, code, amount: sum(lines), lines };
  });
}

/** Return the fields by which a request uses the quote, unless nothing of it is left. @param {Basket} basket */
export const quoteFields = ({ quote, lines }) =>
  quote && lines.some(isQuoted)
    ? { quote_id: quote.quote_id, quote_lines: lines.map((line) => line.quoteLine ?? null) }
    : undefined;
