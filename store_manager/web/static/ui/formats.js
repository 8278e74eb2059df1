// Writes and reads amounts, numbers and times as people do. Amounts stay decimal strings, so they stay exact.

import { allLocations, currentLocation } from "./locations.js";
import { shop } from "./session.js";
import { language } from "./texts.js";

/** The browser's variant of the page's language, such as fr-CA. */
const locale = globalThis.navigator?.languages?.find((tag) => tag.split("-")[0] === language) ?? language;

/** @type {Map<string, Intl.NumberFormat>} */
const moneyFormats = new Map();

/** @param {string | number} amount @param {string} [currency] By default the shop's. */
export function money(amount, currency = shop()?.currency ?? "") {
  const format =
    moneyFormats.get(currency) ??
    new Intl.NumberFormat(
      locale,
      currency ? { style: "currency", currency, currencyDisplay: "narrowSymbol" } : { minimumFractionDigits: 2 },
    );
  moneyFormats.set(currency, format);
  return format.format(/** @type {number} */ (amount));
}

/** Return a cost, which may have more decimal places than the currency. @param {string | number} amount */
export const preciseMoney = (amount, currency = shop()?.currency) =>
  new Intl.NumberFormat(locale, {
    ...(currency && { style: "currency", currency, currencyDisplay: "narrowSymbol" }),
    maximumFractionDigits: 4,
  }).format(/** @type {number} */ (amount));

/** Return a round amount for the axis of a chart: $1.5K. @param {number} amount */
export const shortMoney = (amount, currency = shop()?.currency) =>
  new Intl.NumberFormat(locale, {
    ...(currency && { style: "currency", currency, currencyDisplay: "narrowSymbol" }),
    notation: "compact",
    maximumSignificantDigits: 3,
  }).format(amount);

/** @type {Intl.NumberFormat[]} By their decimal places. */
const numberFormats = [];

/** @param {string | number} value @param {number} [maxPlaces] */
export function number(value, maxPlaces = 3) {
  numberFormats[maxPlaces] ??= new Intl.NumberFormat(locale, { maximumFractionDigits: maxPlaces });
  return numberFormats[maxPlaces].format(/** @type {number} */ (value));
}

/** What a thousand of each unit are called. Scales and clerks count in these. @type {Record<string, string>} */
export const LARGE_UNITS = { g: "kg", ml: "L", mm: "m" };

/** Return a number of units, with the product's unit if it has one: 350 g, 1.5 m. @param {number} units @param {string | null} [unit] */
export function quantity(units, unit) {
  const large = unit && (units === 0 || Math.abs(units) >= 1000) && LARGE_UNITS[unit];
  return unit ? `${number(large ? units / 1000 : units)}\u00a0${large || unit}` : number(units);
}

let locationOfPage = currentLocation;

/** Show days and times as they are at another location than the chosen one. @param {() => string} locate */
export function followClockOf(locate) {
  locationOfPage = locate;
}

/** Return the time zone of a location, by default of the one that the page works at. */
export const timezoneOf = (location = locationOfPage()) =>
  allLocations().find((one) => one.location === location)?.timezone ?? shop()?.timezone;

/** @param {string | number | Date} moment @param {Intl.DateTimeFormatOptions} options */
function formatTime(moment, options, timezone = timezoneOf()) {
  const isDay = typeof moment === "string" && moment.length === 10;
  const timeZone = isDay ? "UTC" : timezone;
  return new Intl.DateTimeFormat(locale, { ...options, timeZone }).format(new Date(moment));
}

/** Return a day, or the shop's day of a moment. @param {string | number | Date} moment */
export const date = (moment) => formatTime(moment, { dateStyle: "medium" });

/** @param {string} day */
export const dayAndMonth = (day) => formatTime(day, { day: "numeric", month: "short" });

/** @param {string} day */
export const monthName = (day) => formatTime(day, { year: "numeric", month: "short" });

/** Write days briefly: Nov 3 – 12, 2026. A single one gets its weekday. @param {{ from: string, to: string }} days */
export function dayRange({ from, to }) {
  const parts = /** @type {const} */ ({ day: "numeric", month: "short", year: "numeric", timeZone: "UTC" });
  const format = new Intl.DateTimeFormat(locale, { ...parts, weekday: from === to ? "short" : undefined });
  return format.formatRange(new Date(from), new Date(to));
}

/** Write what a clock shows, such as 14:15. @param {string} clock @param {Intl.DateTimeFormatOptions} [options] */
export const timeOfDay = (clock, options = { timeStyle: "short" }) =>
  formatTime(`2000-01-01T${clock.padStart(5, "0")}Z`, options, "UTC");

/** @param {string | number | Date} moment */
export const time = (moment) => formatTime(moment, { timeStyle: "short" });

/** @param {string | number | Date} moment */
export const dateTime = (moment) => formatTime(moment, { dateStyle: "medium", timeStyle: "short" });

/** Return a moment as the clock of a location shows it. @param {string} moment @param {string} location */
export const dateTimeAt = (moment, location) =>
  formatTime(moment, { dateStyle: "medium", timeStyle: "short" }, timezoneOf(location));

/** Return a moment on the shop's clock, as 2026-11-22T12:00. @param {string | number | Date} moment */
export const shopClock = (moment, timeZone = timezoneOf()) =>
  new Date(moment).toLocaleString("sv-SE", { timeZone }).replace(" ", "T").slice(0, 16);

/** Return the moment at which the shop's clock shows 2026-11-22T12:00, in UTC. @param {string} clock */
export function fromShopClock(clock, timeZone = timezoneOf()) {
  const shown = Date.parse(`${clock}Z`);
  const correct = (/** @type {number} */ guess) => guess + shown - Date.parse(`${shopClock(guess, timeZone)}Z`);
  // The second step is for a change of the offset between the first guess and the moment.
  return new Date(correct(correct(shown))).toISOString();
}

/** Return the shop's day as 2026-11-22, or the day that many days later. */
export function today(offsetDays = 0) {
  const midnight = Date.parse(shopClock(Date.now()).slice(0, 10));
  return new Date(midnight + offsetDays * 86400000).toISOString().slice(0, 10);
}

/**
 * Read a typed number: "1 234,5" and "1,234.50" both give "1234.50". Return null if it is none, or has more places.
 * A single comma or point is always the decimal mark, so "1,234" is never taken for a thousand.
 * @param {string} text @param {number} places
 */
export function parseDecimal(text, places) {
  const signed = text.trim().replace("−", "-");
  const digits = signed.replace(/^[-+]\s*/, "");
  const parts =
    digits.match(/^(\d*)(?:[.,](\d*))?$/) ??
    digits.match(/^(\d{1,3}(?:[\s'’]\d{3})+)(?:[.,](\d*))?$/) ??
    digits.match(/^(\d{1,3}(?:,\d{3})+)\.(\d*)$/) ??
    digits.match(/^(\d{1,3}(?:\.\d{3})+),(\d*)$/);
  const typed = parts?.[2] ?? "";
  // "1,000" may mean a thousand, so its zeros are not dropped.
  const fraction = typed.length === 3 ? typed : typed.replace(/0+$/, "");
  if (!parts || !/\d/.test(digits) || fraction.length > places) {
    return null;
  }
  const whole = parts[1].replace(/\D/g, "").replace(/^0+/, "") || "0";
  const amount = places ? `${whole}.${fraction.padEnd(places, "0")}` : whole;
  return signed.startsWith("-") && /[1-9]/.test(amount) ? `-${amount}` : amount;
}

/** Read a typed amount of the shop's currency, with or without its symbol. @param {string} text */
export const parseMoney = (text, places = shop()?.decimal_places ?? 2) =>
  parseDecimal(text.replace(/^\s*([-−]?)[$€£¥]|[$€£¥]\s*$/, "$1"), places);

/** Read a typed percentage, with or without its sign. @param {string} text @param {number} places */
export const parsePercent = (text, places) => parseDecimal(text.replace(/%\s*$/, ""), places);

/** Read a typed whole number, or return null. @param {string} text */
export function parseWhole(text) {
  const value = Number(parseDecimal(text, 0) ?? Number.NaN);
  return Number.isSafeInteger(value) ? value : null;
}

/** Return a decimal string as the content of a field. @param {string | number | null | undefined} value */
export const decimalInput = (value) => String(value ?? "").replace(".", language === "fr" ? "," : ".");
