// What a saved quote gives to a basket. The rules are those of `services/orders/quoted_baskets.py`.

import { sum, toUnits } from "../../shared/amounts.js";
import { priceAt } from "../catalogue.js";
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

/**
 * Return what the lines of an order have of its quote. A line with exactly the quoted units comes first.
 * @param {Quote} quote @param {Line[]} lines
 */
function allotToOrder(quote, lines) {
  const rows = lines.map((line, index) => ({ line, index, spare: line.quantity }));
  return quote.lines.flatMap((quoted, quoteLine) => {
    const fitting = rows.filter(({ line }) => isLike(quoted, line));
    let before = 0;
    return [...fitting.filter(({ spare }) => spare === quoted.quantity), ...fitting].flatMap((row) => {
      const share = { index: row.index, quoteLine, before, units: Math.min(row.spare, quoted.quantity - before) };
      row.spare -= share.units;
      before += share.units;
      return share.units ? [share] : [];
    });
  });
}

/** @param {Quote["lines"][number]} quoted @param {Line} line */
const isLike = (quoted, { product, price }) =>
  quoted.product_id === product.product_id && Number(quoted.unit_price) === Number(price);

/**
 * Tell whether the quote reduces a line, by a discount or by a price below that of this time.
 * @param {Basket} basket @param {Quote} quote @param {Line} line @param {Date} at
 */
function isReduced({ order, discounts }, quote, line, at) {
  const quoted = quote.lines.filter((one, index) => (order ? isLike(one, line) : index === line.quoteLine));
  if (quoted.length === 0) {
    return false;
  }
  const stillHasDiscount = !order || discounts.some(({ lineId, amount }) => lineId === line.id && amount);
  const hasDiscount = stillHasDiscount && quoted.some(({ discount }) => Number(discount) > 0);
  return hasDiscount || (!line.product.open_price && Number(line.price) < Number(priceAt(line.product, at)));
}

/**
 * Return the savings that the quote of a basket or of its order has fixed. Only the whole quote has them.
 * `fixed` has the indexes of the lines to which no other promotion applies.
 * @param {Basket} basket @param {number} places @param {Date} at The time of the sale or the order.
 * @returns {{kept: Saving[], fixed: Set<number>}}
 */
export function keptSavings(basket, places, at) {
  const { order, lines } = basket;
  const quote = order ? order.quote : basket.quote;
  if (!quote) {
    return { kept: [], fixed: new Set() };
  }
  const reduced = lines.flatMap((line, index) => (isReduced(basket, quote, line, at) ? [index] : []));
  const shares = order
    ? allotToOrder(quote, lines)
    : lines.flatMap(({ quoteLine, quantity: units }, index) =>
        quoteLine === undefined ? [] : [{ index, quoteLine, before: 0, units }],
      );
  const quotedUnits = quote.lines.reduce((count, one) => count + one.quantity, 0);
  if (shares.reduce((count, { units }) => count + units, 0) < quotedUnits) {
    return { kept: [], fixed: new Set(reduced) };
  }
  const promotions = new Map(quote.savings.map((one) => [one.promotion_id, one]));
  const kept = [...promotions.values()].map(({ promotion_id, name, code }) => {
    const amounts = lines.map(() => 0n);
    for (const { index, quoteLine, before, units } of shares) {
      const saving = quote.savings.find((one) => one.promotion_id === promotion_id && one.line === quoteLine);
      const amount = saving ? toUnits(saving.amount, places) : 0n;
      const partOf = (/** @type {number} */ count) =>
        divide(amount * BigInt(count), BigInt(quote.lines[quoteLine]?.quantity ?? 1));
      amounts[index] = (amounts[index] ?? 0n) + partOf(before + units) - partOf(before);
    }
    return { promotionId: promotion_id, name, code, amount: sum(amounts), lines: amounts };
  });
  return { kept, fixed: new Set([...reduced, ...shares.map(({ index }) => index)]) };
}

/** Return the fields by which a request uses the quote, unless nothing of it is left. @param {Basket} basket */
export const quoteFields = ({ quote, lines }) =>
  quote && lines.some(isQuoted)
    ? { quote_id: quote.quote_id, quote_lines: lines.map((line) => line.quoteLine ?? null) }
    : undefined;
