// The arithmetic of a sale, in minor units. It is the same as in `services/money/pricing.py`; a test compares the two.

import { min, sum, toUnits } from "../../shared/amounts.js";

/**
 * @typedef {object} Line `unitPrice` buys `pricePer` units. `taxes` has percents by tax code.
 * @property {number} quantity
 * @property {bigint} unitPrice
 * @property {Record<string, string>} taxes
 * @property {number} [pricePer]
 * @property {boolean} [isDiscountable]
 *
 * @typedef {{percent?: string | undefined, amount?: bigint | undefined, line?: number | undefined}} Discount
 * @typedef {{total: bigint, discount: bigint, taxes: Record<string, bigint>, payable: bigint}} PricedLine
 * @typedef {{lines: PricedLine[], discounts: bigint[], taxes: Record<string, bigint>, total: bigint}} Priced
 */

const PERCENT_PLACES = 10;
const HUNDRED_PERCENT = toUnits("100", PERCENT_PLACES);

/** @param {string | undefined} percent */
const rateOf = (percent) => toUnits(percent ?? "0", PERCENT_PLACES);

/**
 * Divide, and round half up. Neither number is negative.
 * @param {bigint} top
 * @param {bigint} bottom
 */
const divide = (top, bottom) => (2n * top + bottom) / (2n * bottom);

/**
 * Split an amount in proportion to the weights. The units that are left go to the largest remainders.
 * @param {bigint} amount
 * @param {bigint[]} weights
 */
function share(amount, weights) {
  if (!amount) {
    return weights.map(() => 0n);
  }
  const whole = sum(weights);
  const parts = weights.map((weight) => ({ units: (amount * weight) / whole, rest: (amount * weight) % whole }));
  const left = Number(amount - sum(parts.map((part) => part.units)));
  for (const part of [...parts].sort((one, other) => Number(other.rest - one.rest)).slice(0, left)) {
    part.units += 1n;
  }
  return parts.map((part) => part.units);
}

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
 * Price a sale. Each discount applies to what the earlier ones left. A tax in `exemptFrom` is zero, and is taken off
 * a price that includes it.
 * @param {Line[]} lines
 * @param {Discount[]} discounts
 * @param {{pricesIncludeTax: boolean, exemptFrom: string[]}} terms
 * @returns {Priced}
 */
export function price(lines, discounts, { pricesIncludeTax, exemptFrom }) {
  const rows = lines.map((line) => {
    const total = divide(line.unitPrice * BigInt(line.quantity), BigInt(line.pricePer ?? 1));
    return { line, total, amount: total, included: 0n, taxes: /** @type {Record<string, bigint>} */ ({}) };
  });
  const taken = discounts.map((discount) => {
    const weights = rows.map(({ line, amount }, index) =>
      line.isDiscountable !== false && (discount.line ?? index) === index ? amount : 0n,
    );
    const base = sum(weights);
    const parts = share(
      min(discount.amount || divide(base * rateOf(discount.percent), HUNDRED_PERCENT), base),
      weights,
    );
    for (const [index, row] of rows.entries()) {
      row.amount -= parts[index] ?? 0n;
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
  return { lines: priced, discounts: taken, taxes, total: sum(priced.map((line) => line.payable)) };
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
