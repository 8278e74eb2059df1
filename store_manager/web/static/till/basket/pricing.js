// The arithmetic of a sale, in minor units. It is the same as in `services/money/pricing.py`; a test compares the two.

import { min, sum } from "../../shared/amounts.js";
import { compare } from "./contenders.js";
import { savingsOf } from "./promotions.js";
import { divide, HUNDRED_PERCENT, rateOf, share } from "./shares.js";

/**
 * @typedef {object} Line `unitPrice` buys `pricePer` units. `taxes` has percents by tax code.
 * @property {number} quantity
 * @property {bigint} unitPrice
 * @property {bigint | undefined} [regularPrice] The price that a sale price has replaced.
 * @property {Record<string, string>} taxes
 * @property {number} [pricePer]
 * @property {boolean} [isDiscountable]
 * @property {import("./promotions.js").Goods | undefined} [product] Without one, no promotion applies.
 *
 * @typedef {{percent?: string | undefined, amount?: bigint | undefined, line?: number | undefined}} Discount
 * @typedef {{total: bigint, discount: bigint, taxes: Record<string, bigint>, payable: bigint}} PricedLine
 *
 * @typedef {object} Priced The `discount` of a line includes its savings.
 * @property {PricedLine[]} lines
 * @property {import("./promotions.js").Saving[]} savings
 * @property {bigint[]} discounts
 * @property {Record<string, bigint>} taxes
 * @property {bigint} total
 */

/**
 * Return each line's share of a tax, which is rounded once for the sale.
 * @param {string} code
 * @param {{line: Line, amount: bigint}[]} rows
 * @param {boolean} isIncluded
 */
function shareTax(code, rows, isIncluded) {
  const fractions = rows.map(({ line, amount }) => ({
    top: amount * rateOf(line.taxes[code]),
    bottom: HUNDRED_PERCENT + (isIncluded ? sum(Object.values(line.taxes).map(rateOf)) : 0n),
  }));
  const common = [...new Set(fractions.map(({ bottom }) => bottom))].reduce((product, one) => product * one, 1n);
  const exact = fractions.map(({ top, bottom }) => top * (common / bottom));
  return share(divide(sum(exact), common), exact);
}

/**
 * Price a sale. The `offers` come first, and each discount applies to what is left. A tax in `exemptFrom` is zero, and
 * is taken off a price that includes it. The `kept` savings are fixed, and take the place of `offers`.
 * @param {Line[]} lines
 * @param {Discount[]} discounts
 * @param {{pricesIncludeTax: boolean, exemptFrom: string[], offers?: import("./promotions.js").Offer[], kept?: Priced["savings"]}} terms
 * @returns {Priced}
 */
export function price(lines, discounts, terms) {
  const totalWith = (/** @type {Priced["savings"]} */ tried) => priceWith(tried, lines, discounts, terms).total;
  const savings = savingsOf(lines, terms.offers ?? [], isUneven(lines, discounts, terms) ? totalWith : undefined);
  return priceWith((terms.kept ?? []).reduce(addSaving, savings), lines, discounts, terms);
}

/**
 * Tell whether discounts or taxes make a saving worth more on one line than on another.
 * @param {Line[]} lines
 * @param {Discount[]} discounts
 * @param {{pricesIncludeTax: boolean, exemptFrom: string[]}} terms
 */
export function isUneven(lines, discounts, { pricesIncludeTax, exemptFrom }) {
  const taxes = new Set(lines.filter((line) => line.product).map((line) => String(Object.keys(line.taxes).sort())));
  const taxesCount = !pricesIncludeTax || exemptFrom.length > 0;
  return (taxesCount && taxes.size > 1) || discounts.some(({ line }) => line !== undefined);
}

/** Return the savings with another one. Each promotion has one entry. @param {Priced["savings"]} savings @param {Priced["savings"][number]} added */
function addSaving(savings, added) {
  const same = savings.find((one) => one.promotionId === added.promotionId);
  if (!same) {
    return [...savings, added];
  }
  const lines = same.lines.map((amount, line) => amount + (added.lines[line] ?? 0n));
  return savings.map((one) => (one === same ? { ...same, amount: same.amount + added.amount, lines } : one));
}

/**
 * Return the rows in the order in which they win a tie for a leftover cent, so that their own order changes no total.
 * @param {{line: Line, amount: bigint}[]} rows
 * @param {Discount[]} later
 */
function rank(rows, later) {
  const ranked = rows.map((row, index) => ({
    row,
    index,
    taxes: String(Object.keys(row.line.taxes).sort()),
    next: later.findIndex(({ line }) => line === index),
  }));
  return ranked.sort(
    (one, other) =>
      compare(other.row.amount, one.row.amount) || compare(one.taxes, other.taxes) || one.next - other.next,
  );
}

/**
 * @param {import("./promotions.js").Saving[]} savings
 * @param {Line[]} lines
 * @param {Discount[]} discounts
 * @param {{pricesIncludeTax: boolean, exemptFrom: string[]}} terms
 * @returns {Priced}
 */
function priceWith(savings, lines, discounts, { pricesIncludeTax, exemptFrom }) {
  const rows = lines.map((line, index) => {
    const total = divide(line.unitPrice * BigInt(line.quantity), BigInt(line.pricePer ?? 1));
    const amount = total - sum(savings.map((saving) => saving.lines[index] ?? 0n));
    return { line, total, amount, included: 0n, taxes: /** @type {Record<string, bigint>} */ ({}) };
  });
  const taken = discounts.map((discount, number) => {
    const ranked = rank(rows, discounts.slice(number + 1));
    const weights = ranked.map(({ row: { line, amount }, index }) =>
      line.isDiscountable !== false && (discount.line ?? index) === index ? amount : 0n,
    );
    const base = sum(weights);
    const parts = share(
      min(discount.amount || divide(base * rateOf(discount.percent), HUNDRED_PERCENT), base),
      weights,
    );
    for (const [place, { row }] of ranked.entries()) {
      row.amount -= parts[place] ?? 0n;
    }
    return sum(parts);
  });

  /** @type {Record<string, bigint>} */
  const taxes = {};
  for (const code of new Set(lines.flatMap((line) => Object.keys(line.taxes)))) {
    const parts = shareTax(code, rows, pricesIncludeTax);
    const isExempt = exemptFrom.includes(code);
    taxes[code] = isExempt ? 0n : sum(parts);
    for (const [index, row] of rows.entries()) {
      if (code in row.line.taxes) {
        const part = parts[index] ?? 0n;
        row.taxes[code] = isExempt ? 0n : part;
        row.included += pricesIncludeTax ? part : 0n;
      }
    }
  }
  const priced = rows.map((row) => {
    // A line of one cent may have got the odd cent of two included taxes.
    const payable = row.amount - row.included + sum(Object.values(row.taxes));
    return {
      total: row.total,
      discount: row.total - row.amount,
      taxes: row.taxes,
      payable: payable > 0n ? payable : 0n,
    };
  });
  return { lines: priced, savings, discounts: taken, taxes, total: sum(priced.map((line) => line.payable)) };
}

/**
 * Return an amount as it is collected in cash. `step` is the smallest coin, or 0.
 * @param {bigint} amount
 * @param {bigint} step
 */
export const roundCash = (amount, step) => (step ? divide(amount, step) * step : amount);

/**
 * Return what tendered cash pays. Only a payment that clears the debt is rounded. Returns null for a partial payment
 * that no coins can make.
 * @param {bigint} due
 * @param {bigint} tendered
 * @param {bigint} step
 */
export function payCash(due, tendered, step) {
  const collected = roundCash(due, step);
  if (tendered >= collected) {
    return { amount: due, rounding: collected - due, change: tendered - collected };
  }
  return step && tendered % step ? null : { amount: tendered, rounding: 0n, change: 0n };
}
