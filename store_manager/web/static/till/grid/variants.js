// The options of a family, such as size and colour, and which variants a choice of them leaves.

import { compare } from "./tiles.js";

/**
 * @import {Product} from "../catalogue.js"
 * @typedef {Record<string, string>} Chosen The chosen value of some options.
 */

/** Sizes from small to large, in English and French. An X, or a T for "très", goes one step further. */
const SIZES = [/^([XT]*)(S|P|SMALL|PETITE?)$/, /^()(M|MEDIUM|MOYEN|MOYENNE)$/, /^([XT]*)(L|G|LARGE|GRANDE?)$/];
const MEASURE = /^(\d+(?:[.,]\d+)?)\s*(\p{L}*)$/u;
/** @type {Record<string, number>} */
const FACTORS = { kg: 1000, l: 1000, dl: 100, cl: 10, m: 1000, cm: 10 };

/** Return a number that orders sizes such as XS, 2XL, 10.5 or 1 kg. Other values have none. @param {string} value */
function rankOf(value) {
  const letters = value
    .toUpperCase()
    .replace(/EXTRA|TRÈS/g, "X")
    .replace(/[\s-]/g, "")
    .replace(/^(\d)([XT])(?=.)/, (_, times, letter) => letter.repeat(Number(times)));
  for (const [index, size] of SIZES.entries()) {
    const further = letters.match(size)?.[1];
    if (further !== undefined) {
      return (index - 1) * (1 + further.length);
    }
  }
  const [, amount, unit] = value.trim().match(MEASURE) ?? [];
  return amount ? 100 + Number(amount.replace(",", ".")) * (FACTORS[unit.toLowerCase()] ?? 1) : undefined;
}

/** Order sizes from small to large, and after them other values by name. @param {string} one @param {string} other */
export function compareValues(one, other) {
  const [first, second] = [one, other].map((value) => rankOf(value) ?? Number.MAX_SAFE_INTEGER);
  return first - second || compare(one, other);
}

/** Return each option of these variants with its values. A variant that lacks it has "". @param {Product[]} variants */
export function optionsOf(variants) {
  const names = new Set(variants.flatMap(({ options = {} }) => Object.keys(options)));
  return [...names].sort(compare).map((name) => ({
    name,
    values: [...new Set(variants.map(({ options }) => options?.[name] ?? ""))].sort(compareValues),
  }));
}

/** @param {Product[]} variants @param {Chosen} chosen */
export const matching = (variants, chosen) =>
  variants.filter(({ options }) => Object.entries(chosen).every(([name, value]) => (options?.[name] ?? "") === value));

/** Return the options in which these variants all agree. @param {Product[]} variants @returns {Chosen} */
export const sharedBy = (variants) =>
  Object.fromEntries(optionsOf(variants).flatMap(({ name, values }) => (values.length > 1 ? [] : [[name, values[0]]])));
