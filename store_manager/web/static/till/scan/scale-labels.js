// Reads the labels that scales print, as `services/text/scale_labels.py` does.

import { cleanBarcode, isGs1Label, isGtin } from "./codes.js";

/** The product's code, the verifier digit and the value. @type {Record<string, RegExp>} */
const LAYOUTS = {
  FIVE_DIGITS: /^(2\d{6})()(\d{5})\d$/,
  ALWAYS_FIVE_DIGITS: /^(?:0(?=.{12}$))?(2\d{5,6})()(\d{5})\d$/,
  VERIFIER_AND_FOUR_DIGITS: /^(2\d{6})(\d)(\d{4})\d$/,
  VERIFIER_AND_FIVE_DIGITS: /^(2\d{5})(\d)(\d{5})\d$/,
};
const UPC_A = /^0?(2\d{5})(\d)(\d{4})\d$/;
const [TWO_MINUS, THREE, FIVE_PLUS, FIVE_MINUS] = ["0246891357", "0369258147", "0516273849", "0594837261"];

/** By GS1 application identifier: our unit, and how many make a net kilogram, pound, metre or litre. */
const MEASURES = new Map([
  ["310", { unit: "g", factor: 1000 }],
  ["320", { unit: "g", factor: 453.59237 }],
  ["311", { unit: "mm", factor: 1000 }],
  ["315", { unit: "ml", factor: 1000 }],
]);
const SEPARATOR = "\x1d";
const OTHER_ELEMENT = `00\\d{18}|01\\d{14}|1[1-7]\\d{6}|3[1-6]\\d{8}|${SEPARATOR}`;
const OPEN_ELEMENT = `(?:10|2[1-9]|3[07-9]|[4-9]\\d)[^${SEPARATOR}]*${SEPARATOR}`;
const MEASURE = new RegExp(
  `(?:^(?:${OTHER_ELEMENT}|${OPEN_ELEMENT})*?|[(?&])(${[...MEASURES.keys()].join("|")})([0-5])[)=]?(\\d{6})`,
);

/** Return the verifier digit of a value with four or five digits. @param {string} value */
function verifierOf(value) {
  const addUp = (/** @type {string[]} */ ...weights) =>
    weights.reduce((total, weight, place) => total + Number(weight[Number(value[place])]), 0);
  if (value.length === 4) {
    return (3 * addUp(TWO_MINUS, TWO_MINUS, THREE, FIVE_MINUS)) % 10;
  }
  return FIVE_MINUS.indexOf(String((50 - addUp(FIVE_PLUS, TWO_MINUS, FIVE_MINUS, FIVE_PLUS, TWO_MINUS)) % 10));
}

/**
 * Return the product's scale code and the weight or price in a valid label of a scale, or null for any other text.
 * @param {string} text
 * @param {string} [layout]
 */
export function readScaleLabel(text, layout = "FIVE_DIGITS") {
  const code = cleanBarcode(text);
  const [, scaleCode, verifier, value] = LAYOUTS[layout]?.exec(code) ?? UPC_A.exec(code) ?? [];
  const hasVerifier = layout.startsWith("VERIFIER");
  const isValid = value && isGtin(code) && (!hasVerifier || Number(verifier) === verifierOf(value));
  return isValid ? { scaleCode, value: Number(value) } : null;
}

/**
 * Return the net weight, length or volume in a GS1 label in whole units, if it has one in this unit.
 * @param {string} text
 * @param {string} unit
 */
export function readGs1Quantity(text, unit) {
  const [, identifier = "", places, value] =
    MEASURE.exec(text.split(SEPARATOR).map(cleanBarcode).join(SEPARATOR)) ?? [];
  const measure = MEASURES.get(identifier);
  if (measure?.unit !== unit || !isGs1Label(text)) {
    return undefined;
  }
  return Math.round((Number(value) * measure.factor) / 10 ** Number(places)) || undefined;
}

/**
 * Return the units that cost an amount, or just less if no whole number does. Amounts are in minor units.
 * @param {bigint} amount
 * @param {bigint} price
 * @param {bigint} pricePer
 */
export function quantityFor(amount, price, pricePer) {
  const divide = (/** @type {bigint} */ top, /** @type {bigint} */ bottom) => (2n * top + bottom) / (2n * bottom);
  const nearest = price ? divide(amount * pricePer, price) : 0n;
  return Number(divide(nearest * price, pricePer) <= amount ? nearest : nearest - 1n);
}
