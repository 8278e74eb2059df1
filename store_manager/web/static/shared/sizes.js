// The natural order of an option's values, such as the sizes of a shirt. Every list of variants takes it from here.
//
// | first to last | such as |
// |---|---|
// | ages and lengths | NB, 0-3 months, 6M, 2T, 4 ans; 50 cm, 1 m |
// | letters | XXS, S, S/M, M, 2XL; TP, P, G, Très grand |
// | numbers | 00, 0, 9½, 10.5, 32/34, 34B, 34DD, EU 42; 250 g, 1 kg |
// | all others, by name | Blue, One size |

import { language } from "../ui/texts.js";
import { plain } from "./plain-text.js";

export const { compare } = new Intl.Collator(language, { numeric: true });

const [AGE, LETTER, NUMBER, OTHER] = [0, 1, 2, 3];

/** Sizes from small to large, in English and French. An X, or a T for "très", goes one step further. */
const LETTERS = [/^([xt]*)(s|p|small|petite?)$/, /^()(m|med|medium|moyen|moyenne)$/, /^([xt]*)(l|g|large|grande?)$/];
const BEFORE_ANY_AGE = [/^(preemie|premature|prema)$/, /^(nb|nn|new ?born|naissance|nouveau-ne)$/];

/** A month counts as a metre, because "3m" may be either. @type {[RegExp, number, number][]} Unit, kind and factor. */
const UNITS = [
  [/^(m|mo|mos|mths?|months?|mois)$/, AGE, 1000],
  [/^(t|y|yrs?|years?|ans?)$/, AGE, 12_000],
  [/^cm$/, AGE, 10],
  [/^mm$/, AGE, 1],
  [/^(kg|l|tb|to)$/, NUMBER, 1000],
  [/^lbs?$/, NUMBER, 453.6],
  [/^dl$/, NUMBER, 100],
  [/^oz$/, NUMBER, 28.35],
  [/^cl$/, NUMBER, 10],
];
const PREFIX = /^(size|taille|pointure|eur?|us|uk|fr|it|t|w)\s*(?=\d)/;
const AMOUNT = /\d+(?:[.,]\d+)?/g;
/** The fraction of "10 1/2" or "1/4 lb". Without a whole number or a unit, "1/2" is a range like "32/34". */
const FRACTION = /(\d+) ([1-7])\/([2348])(?!\d)|^([1-7])\/([2348])(?= ?(?:lb|kg|l|oz|in|po|")(?!\p{L}))/u;

/** Return how many steps a size such as XS or 2XL is above M. @param {string} text */
function stepsOf(text) {
  const letters = text
    .replace(/extra|tres/g, "x")
    .replace(/[\s-]/g, "")
    .replace(/^(\d)x$/, "$1xl")
    .replace(/^(\d)([xt])(?=.)/, (_, times, letter) => letter.repeat(Number(times)));
  const index = LETTERS.findIndex((size) => size.test(letters));
  return index < 0 ? null : (index - 1) * (1 + String(letters.match(LETTERS[index])?.[1]).length);
}

/** @param {string} text @returns {number[] | null} */
function rankLetters(text) {
  const size = text.replace(/ ?\(.*\)$/, "");
  const steps = stepsOf(size) === null ? size.split(/[/-]/).map(stepsOf) : [stepsOf(size)];
  // A child's 6X lies between 6 and 7.
  return steps.includes(null) || size === "6x" ? null : [LETTER, ...steps.map(Number)];
}

/** @param {string} text @returns {number[] | null} */
function rankAmounts(text) {
  const size = text
    .replace(PREFIX, "")
    .replace(FRACTION, (_, whole = 0, top, bottom, onlyTop, onlyBottom) =>
      (Number(whole) + (top ?? onlyTop) / (bottom ?? onlyBottom)).toFixed(3),
    );
  if (!/^\d/.test(size)) {
    return null;
  }
  if (/^00+$/.test(size)) {
    return [NUMBER, -size.length];
  }
  const unit = size.match(/^[\d\s.,/–-]+(\p{L}+)(?![\p{L}\d])/u)?.[1] ?? "";
  const [, kind, factor] = UNITS.find(([name]) => name.test(unit)) ?? [null, NUMBER, 1];
  const amounts = [...size.matchAll(AMOUNT)].map(([amount]) => Number(amount.replace(",", ".")) * factor);
  // Cups follow the alphabet, except that AA is below A.
  const cup = /^a+$/.test(unit) ? -unit.length : 0;
  return [kind, amounts[0], amounts[1] ?? cup];
}

/** Return the numbers by which a value is ordered, its kind first. @param {string} value */
function rankOf(value) {
  const text = plain(value.replace(/ ?([¼½¾⅓⅔])/, " $1")).replace("⁄", "/");
  const stage = BEFORE_ANY_AGE.findIndex((name) => name.test(text));
  return stage >= 0 ? [AGE, stage - BEFORE_ANY_AGE.length] : (rankLetters(text) ?? rankAmounts(text) ?? [OTHER]);
}

/** A catalogue repeats few values, and sorts them often. @type {Map<string, number[]>} */
const ranks = new Map();

/** @param {string} value */
function knownRankOf(value) {
  const rank = ranks.get(value) ?? rankOf(value);
  ranks.set(value, rank);
  return rank;
}

/** Tell whether a value reads as a size, and not as a colour or another name. @param {string} value */
export const isSize = (value) => knownRankOf(value)[0] !== OTHER;

/** Order sizes from small to large, and after them other values by name. @param {string} one @param {string} other */
export function compareValues(one, other) {
  const [first, second] = [knownRankOf(one), knownRankOf(other)];
  const difference = first.map((number, place) => number - (second[place] ?? number)).find(Boolean);
  return difference || first.length - second.length || compare(one, other);
}

/** Order names that end in their options, such as "Dress, Navy, XL". @param {string} one @param {string} other */
export function compareNames(one, other) {
  const [[name, ...values], [otherName, ...otherValues]] = [one.split(", "), other.split(", ")];
  const byValues = values.map((value, place) => compareValues(value, otherValues[place] ?? value)).find(Boolean);
  return compare(name, otherName) || byValues || values.length - otherValues.length;
}

/**
 * Order the variants of one family: by colour and other names first, then by size.
 * @param {{ options?: Record<string, unknown> | null }} one @param {{ options?: Record<string, unknown> | null }} other
 */
export function byOptions(one, other) {
  const names = Object.keys({ ...one.options, ...other.options }).sort(compare);
  const pairs = names.map((name) => [one, other].map(({ options }) => String(options?.[name] ?? "")));
  const inOrder = [...pairs.filter((pair) => !pair.some(isSize)), ...pairs.filter((pair) => pair.some(isSize))];
  return inOrder.map(([first, second]) => compareValues(first, second)).find(Boolean) ?? 0;
}
