// The options of a family, such as size and colour, and which variants a choice of them leaves.

import { compare, compareValues } from "../../shared/sizes.js";

/**
 * @import {Product} from "../catalogue.js"
 * @typedef {Record<string, string>} Chosen The chosen value of some options.
 */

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
