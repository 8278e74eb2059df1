// How weights, volumes and lengths are typed, and how their prices are written.

import { decimalInput, LARGE_UNITS, money, number, parseDecimal, parseWhole } from "../ui/formats.js";

/** @typedef {{ unit?: string | null }} Measured */

export { LARGE_UNITS };

/** Return units as the content of a field. @param {number | null | undefined} units @param {Measured} product */
export const unitsInput = (units, product) => decimalInput(units && product.unit ? units / 1000 : units);

/** Read a typed quantity as the API's units, or return null. @param {string | number} text @param {Measured} product */
export function parseUnits(text, product) {
  const typed = String(text);
  const units = parseWhole(product.unit ? (parseDecimal(typed, 3)?.replace(".", "") ?? "") : typed);
  return units === null || units < 0 ? null : units;
}

/** @param {string} price @param {string} [unit] @param {number} [pricePer] @param {string} [currency] */
export function priceText(price, unit, pricePer = 1, currency = undefined) {
  const amount = money(price, currency);
  return unit ? `${amount}/${pricePer === 1000 ? LARGE_UNITS[unit] : `${number(pricePer)}\u00a0${unit}`}` : amount;
}
