// How prices by weight, volume or length are written.

import { money, number } from "../ui/formats.js";

/** What a thousand of each unit are called. Scales and clerks count in these. @type {Record<string, string>} */
export const LARGE_UNITS = { g: "kg", ml: "L", mm: "m" };

/** @param {string} price @param {string} [unit] @param {number} [pricePer] @param {string} [currency] */
export function priceText(price, unit, pricePer = 1, currency = undefined) {
  const amount = money(price, currency);
  return unit ? `${amount}/${pricePer === 1000 ? LARGE_UNITS[unit] : `${number(pricePer)}\u00a0${unit}`}` : amount;
}
