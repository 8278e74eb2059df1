// What a saved quote gives to a basket. The rules are those of `services/orders/quote_terms.py`.

import { sum, toUnits } from "../../shared/amounts.js";
import { divide, HUNDRED_PERCENT, rateOf } from "./shares.js";

/**
 * @import {Basket, Line} from "./basket.js"
 * @import {Offer, Promotion, Saving} from "./promotions.js"
 * @typedef {import("../../ui/api.js").Schema<"SavedQuote">} Quote
 * @typedef {{index: number, quoteLine: number, before: number, units: number}} Share
 *   The units that the line with this index has of a line of the quote. Earlier lines have `before` of them.
 * @typedef {{quote: Quote, promotions: Promotion[], shares: Share[]}} QuotePromise
 */

/** @param {Line} line */
export const isQuoted = (line) => line.quoteLine !== undefined;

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

/**
 * Return what the lines of an order have of its quote. A line with exactly the quoted units comes first.
 * @param {Quote} quote @param {Line[]} lines
 * @returns {Share[]}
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

/** Return the units of each line of a quote that these lines of its order lack. @param {Quote} quote @param {Line[]} lines */
export function countLeft(quote, lines) {
  const shares = allotToOrder(quote, lines);
  return quote.lines.map(({ quantity }, at) =>
    shares.reduce((left, { quoteLine, units }) => left - (quoteLine === at ? units : 0), quantity),
  );
}

/** Return a quote's promotions. One without terms has those of `all` that it names. @param {Quote} quote @param {Promotion[]} all */
const promotionsOfQuote = (quote, all) =>
  quote.line_terms?.length
    ? quote.promotions
    : all.filter(({ promotion_id }) => quote.savings.some((one) => one.promotion_id === promotion_id));

/**
 * Return what the quote of a basket or of its order promises to its lines, if there is one.
 * @param {Basket} basket @param {Promotion[]} all
 * @returns {QuotePromise | undefined}
 */
export function promiseOf({ order, lines, quote: own }, all) {
  const quote = order ? order.quote : lines.some(isQuoted) && own;
  if (!quote) {
    return undefined;
  }
  const shares = order
    ? allotToOrder(quote, lines)
    : lines.flatMap(({ quoteLine, quantity: units }, index) =>
        quoteLine === undefined ? [] : [{ index, quoteLine, before: 0, units }],
      );
  return { quote, promotions: promotionsOfQuote(quote, all), shares };
}

/** Return a share's part of an amount of its line. @param {Quote} quote @param {bigint} amount @param {Share} share */
function partOf(quote, amount, { quoteLine, before, units }) {
  const upTo = (/** @type {number} */ count) =>
    divide(amount * BigInt(count), BigInt(quote.lines[quoteLine]?.quantity ?? 1));
  return upTo(before + units) - upTo(before);
}

/**
 * Return the savings that a quote shows, or null unless the basket has all of it.
 * @param {QuotePromise} promise @param {Offer[]} offers @param {number} lineCount @param {number} places
 * @returns {Saving[] | null}
 */
export function promisedSavings({ quote, shares }, offers, lineCount, places) {
  const quotedUnits = quote.lines.reduce((count, one) => count + one.quantity, 0);
  if (shares.reduce((count, { units }) => count + units, 0) < quotedUnits) {
    return null;
  }
  return quote.savings.map(({ promotion_id, name, code, line, amount }) => {
    const lines = Array.from({ length: lineCount }, () => 0n);
    for (const share of shares.filter(({ quoteLine }) => quoteLine === line)) {
      lines[share.index] = partOf(quote, toUnits(amount, places), share);
    }
    const offer = offers.find(({ promotion }) => promotion.promotion_id === promotion_id);
    return { promotionId: promotion_id, name, code, amount: sum(lines), lines, offer };
  });
}

/**
 * Return each share's part of its line's discount. The percents in that follow what the offers leave now.
 * @param {QuotePromise} promise @param {Line[]} lines @param {bigint[]} saved What each line saves. @param {number} places
 */
const quotedDiscounts = ({ quote, shares }, lines, saved, places) =>
  shares.flatMap((share) => {
    const { index, quoteLine } = share;
    const [quoted, line] = [quote.lines[quoteLine], lines[index]];
    if (!(quoted && line)) {
      return [];
    }
    const [unitsThen, unitsNow] = [BigInt(quoted.quantity), BigInt(line.quantity)];
    const totalOf = (/** @type {bigint} */ units) =>
      divide(toUnits(quoted.unit_price, places) * units, BigInt(quoted.price_per ?? 1));
    const savedThen = sum(
      quote.savings.filter((one) => one.line === quoteLine).map((one) => toUnits(one.amount, places)),
    );
    const change = (totalOf(unitsNow) - (saved[index] ?? 0n)) * unitsThen - (totalOf(unitsThen) - savedThen) * unitsNow;
    const rate = rateOf(String(quote.line_terms?.[quoteLine]?.percent ?? 0));
    const bottom = HUNDRED_PERCENT * unitsThen * unitsNow;
    const top = partOf(quote, toUnits(quoted.discount, places), share) * bottom + rate * change * BigInt(share.units);
    const amount = top > 0n ? divide(top, bottom) : 0n;
    return amount ? [{ amount, line: index, quoteLine }] : [];
  });

/**
 * Return those discounts of an order that are not its quote's, those that are, and the quote's lines whose discount
 * was replaced.
 * @param {Quote} quote @param {Pick<Basket, "lines" | "discounts">} order @param {bigint[]} saved @param {number} places
 */
export function recognize(quote, { lines, discounts }, saved, places) {
  const promise = { quote, promotions: [], shares: allotToOrder(quote, lines) };
  let others = discounts;
  /** @type {{amount: string, lineId: number | undefined}[]} */
  const quoted = [];
  const replaced = quotedDiscounts(promise, lines, saved, places).flatMap(({ amount, line, quoteLine }) => {
    const amounts = [amount, toUnits(quote.lines[quoteLine]?.discount ?? "0", places)];
    const own = others
      .filter(({ lineId, reason }) => lineId === lines[line]?.id && reason === quote.discount_reason)
      .find((one) => one.amount && amounts.includes(toUnits(one.amount, places)));
    others = others.filter((one) => one !== own);
    if (!own?.amount) {
      return [quoteLine];
    }
    quoted.push({ amount: own.amount, lineId: own.lineId });
    return [];
  });
  return { discounts: others, replaced, quoted };
}

/**
 * Return the discounts that a basket has from its quote. An order keeps their amounts while its lines keep their units.
 * @param {Basket} basket @param {QuotePromise} promise @param {bigint[]} saved @param {number} places
 * @returns {{amount: bigint, line: number}[]}
 */
export function discountsOfQuote({ order, lines }, promise, saved, places) {
  const isKept = (/** @type {Line} */ { id, orderLine, quantity }) =>
    id === orderLine && order?.lines.some((one) => one.id === id && one.quantity === quantity);
  if (order?.quotedDiscounts && lines.length === order.lines.length && lines.every(isKept)) {
    return order.quotedDiscounts.map(({ amount, lineId }) => ({
      amount: toUnits(amount, places),
      line: lines.findIndex(({ id }) => id === lineId),
    }));
  }
  // An order that an earlier version has read has the discounts of its quote among its own.
  return quotedDiscounts(promise, lines, saved, places).filter(
    ({ quoteLine }) => !order || order.replacedDiscounts?.includes(quoteLine) === false,
  );
}

/** Return the fields by which a request uses the quote, unless nothing of it is left. @param {Basket} basket */
export const quoteFields = ({ quote, lines }) =>
  quote && lines.some(isQuoted)
    ? { quote_id: quote.quote_id, quote_lines: lines.map((line) => line.quoteLine ?? null) }
    : undefined;
