// The order of an option's values, such as the sizes of a shirt.

import { language } from "../ui/texts.js";

export const { compare } = new Intl.Collator(language, { numeric: true });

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
