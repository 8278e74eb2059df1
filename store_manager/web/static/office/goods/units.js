// The API counts grams, millilitres and millimetres. People read and type kilograms, litres and metres.

import { LARGE_UNITS, money, parseMoney, preciseMoney, quantity } from "../../ui/formats.js";
import { texts } from "../../ui/texts.js";

export { parseUnits, unitsInput } from "../../shared/measures.js";

/** @typedef {{ unit?: "g" | "ml" | "mm" | null, price_per?: number | null }} Measured */

const t = texts("goods");

export const COST_PLACES = 4;

/** Return the unit in which people type a product's quantities; empty for pieces. @param {Measured} product */
export const unitOf = ({ unit }) => (unit ? LARGE_UNITS[unit] : "");

/** @param {number} units @param {Measured} product */
export const showUnits = (units, product) => quantity(product.unit ? units / 1000 : units, unitOf(product));

/** @param {number} units @param {Measured} product */
export const showChange = (units, product) => (units > 0 ? "+" : "") + showUnits(units, product);

/** Return the properties of a `Field` for a quantity. @param {string} label @param {Measured} product */
export const unitsField = (label, product) =>
  product.unit
    ? { label: `${label} (${unitOf(product)})`, kind: /** @type {const} */ ("decimal"), places: 3 }
    : { label, kind: /** @type {const} */ ("whole") };

/** Return what a price is for, such as "kg" or "100 g"; empty for a piece. @param {Measured} product */
export const priceUnitOf = (product) =>
  product.unit && (product.price_per ?? 1000) !== 1000
    ? quantity(product.price_per ?? 1, product.unit)
    : unitOf(product);

/** @param {string} price @param {Measured} product */
export const showPrice = (price, product) => [money(price), priceUnitOf(product)].filter(Boolean).join("/");

/** Read a typed unit cost, or return null. @param {string} text */
export function parseCost(text) {
  const cost = parseMoney(text, COST_PLACES);
  return cost?.startsWith("-") ? null : cost;
}

/** Return the label of a field for a unit cost. @param {Measured} product */
export const costLabel = (product) => (product.unit ? t("cost_per", { unit: priceUnitOf(product) }) : t("unit_cost"));

/** Return a unit cost with all its decimal places. @param {string | null} cost @param {Measured} product */
export const showCost = (cost, product) => cost && [preciseMoney(cost), priceUnitOf(product)].filter(Boolean).join("/");
