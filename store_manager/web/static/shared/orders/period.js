// The choice of a period of the shop's days.

import { today } from "../../ui/formats.js";

/** @typedef {{ name: string, from: string, to: string }} Period `name` is that of a preset, or "other". */

/** Return the presets with their first and last days. A week begins on Monday. @returns {Record<string, string[]>} */
function presets(now = today()) {
  const daysAgo = (/** @type {number} */ count) =>
    new Date(Date.parse(now) - count * 86400000).toISOString().slice(0, 10);
  const daysSinceMonday = (new Date(now).getUTCDay() + 6) % 7;
  const [year, month] = now.split("-").map(Number);
  const firstMonthOfQuarter = month - ((month - 1) % 3);
  return {
    today: [now, now],
    yesterday: [daysAgo(1), daysAgo(1)],
    this_week: [daysAgo(daysSinceMonday), now],
    week: [daysAgo(6), now],
    days30: [daysAgo(29), now],
    month: [`${now.slice(0, 8)}01`, now],
    last_month: wholeMonths(year, month - 1, 1),
    quarter: [wholeMonths(year, firstMonthOfQuarter, 3)[0], now],
    last_quarter: wholeMonths(year, firstMonthOfQuarter - 3, 3),
    year: [`${year}-01-01`, now],
    last_year: wholeMonths(year - 1, 1, 12),
  };
}

/** Return their first and last day. Month 0 is the December before. @param {number} year @param {number} first @param {number} count */
const wholeMonths = (year, first, count) =>
  [Date.UTC(year, first - 1, 1), Date.UTC(year, first - 1 + count, 0)].map((day) =>
    new Date(day).toISOString().slice(0, 10),
  );

/** @param {string} name @param {string} [now] Today, if it is that of another time zone. @returns {Period} */
export function periodNamed(name, now) {
  const [from, to] = presets(now)[name];
  return { name, from, to };
}

/** Return the days of a period in their order, also if they were typed the other way round. @param {Period} period */
export const daysOf = ({ from, to }) => (from <= to ? { from, to } : { from: to, to: from });

export const presetNames = () => Object.keys(presets());

export const DAY_LIMITS = { min: "1990-01-01", max: "2999-12-31" };

/** Tell whether a text is a day that exists, as 2026-11-22. @param {string} text */
export const isDay = (text) =>
  text >= DAY_LIMITS.min && text <= DAY_LIMITS.max && new Date(text).toJSON()?.slice(0, 10) === text;

/**
 * Read the name of a preset, or two days as 2026-11-01..2026-11-22. Anything else gives the preset `fallback`.
 * @param {string} text @param {string} fallback With "", it gives null, for all days.
 * @param {string} [now] As for `periodNamed`. @returns {Period | null}
 */
export function readPeriod(text, fallback, now) {
  const days = text.split("..");
  if (days.length === 2 && days.every(isDay)) {
    return { name: "other", from: days[0], to: days[1] };
  }
  const name = presetNames().includes(text) ? text : fallback;
  return name ? periodNamed(name, now) : null;
}

/** Return the listener of a field for a day. @param {(day: string) => void} onChange */
export const onDayInput = (onChange) => (/** @type {Event} */ event) => {
  const input = /** @type {HTMLInputElement} */ (event.target);
  // While somebody types the year, the field passes through the years 2, 20 and 202.
  if (input.value && input.validity.valid) {
    onChange(input.value);
  }
};
