// Rounding and sharing in minor units, as in `store_manager/money.py`.

import { sum, toDecimal, toUnits } from "../../shared/amounts.js";

const PERCENT_PLACES = 10;
export const HUNDRED_PERCENT = toUnits("100", PERCENT_PLACES);

/** @param {string | undefined} percent */
export const rateOf = (percent) => toUnits(percent ?? "0", PERCENT_PLACES);

/** @param {bigint} rate */
export const percentOf = (rate) => toDecimal(rate, PERCENT_PLACES);

/**
 * Divide, and round half up. Neither number is negative.
 * @param {bigint} top
 * @param {bigint} bottom
 */
export const divide = (top, bottom) => (2n * top + bottom) / (2n * bottom);

/**
 * Split an amount in proportion to the weights. The units that are left go to the largest remainders.
 * @param {bigint} amount
 * @param {bigint[]} weights
 */
export function share(amount, weights) {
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
