// The variants that the sizes and colours of a product make, and their SKUs.

import { compareValues } from "../../shared/sizes.js";
import { href } from "../../ui/routes.js";
import { makeSku } from "./values.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @typedef {{ name: string, values: string[] }} Option */
/** @typedef {Record<string, string>} Combination The value of each option, by its name. */

/** A label shows a longer SKU as a QR code. */
const MAX_SKU = 13;

/** Return the address of the form that adds variants to a family. @param {string} family */
export const familyUrl = (family) => `${href("products", "family")}?${new URLSearchParams({ name: family })}`;

/** @param {string[]} values */
const distinct = (values) =>
  values.filter(
    (value, place) => value && values.findIndex((one) => one.toLowerCase() === value.toLowerCase()) === place,
  );

/** Read values between commas or semicolons, each once. The commas of "38,5" and "0,75 L" are decimal. @param {string} text */
export const parseValues = (text) =>
  distinct(
    text
      .replace(/(^|\D),+/g, "$1;")
      .split(/;|,(?!\d)/)
      .flatMap((part) => (/^\D*(0,\d|\d+,\d(?!\d))[^,]*$/.test(part) ? [part] : part.split(",")))
      .map((value) => value.replace(/\s+/g, " ").trim()),
  );

/** Return the options that variants have, with their values. @param {Product[]} variants @returns {Option[]} */
export const optionsOf = (variants) =>
  distinct(variants.flatMap((variant) => Object.keys(variant.options ?? {}))).map((name) => ({
    name,
    values: distinct(variants.map((variant) => String(variant.options?.[name] ?? ""))).sort(compareValues),
  }));

/** @param {Option[]} options @returns {Combination[]} */
export const combine = (options) =>
  options.reduce(
    (made, { name, values }) => made.flatMap((one) => values.map((value) => ({ ...one, [name]: value }))),
    /** @type {Combination[]} */ (options.length ? [{}] : []),
  );

/** Return what is the same for all spellings of a combination. @param {Product["options"]} options */
export const keyOf = (options) =>
  JSON.stringify(
    Object.entries(options ?? {})
      .map((option) => option.join(": ").toLowerCase())
      .sort(),
  );

/**
 * Return a SKU for each combination, such as TSHIRT-NAV-M. None of them is among the taken ones: a number
 * then ends the stem, as in TSHIR2-NAV-M, so that the size stays whole.
 * @param {string} stem @param {Combination[]} combinations @param {Set<string>} taken SKUs in capitals.
 */
export function makeSkus(stem, combinations, taken) {
  const made = new Set();
  const allEnds = combinations.map((options) => Object.values(options).map((value) => makeSku(value, "").slice(0, 3)));
  const room = MAX_SKU - 1 - Math.max(...allEnds.map((ends) => ends.join("-").length));
  const letters = makeSku(stem, "") || "V";
  /** @param {string[]} ends @param {string} number */
  function spell(ends, number) {
    const start = letters.slice(0, Math.max(1, room - number.length)) + number;
    return [start, ...ends].filter(Boolean).join("-").slice(0, MAX_SKU);
  }
  return allEnds.map((ends) => {
    let sku = spell(ends, "");
    for (let number = 2; taken.has(sku) || made.has(sku); number++) {
      sku = spell(ends, String(number));
    }
    made.add(sku);
    return sku;
  });
}
