// The months of invoices, as 2026-11.

import { today } from "../../ui/formats.js";
import { language } from "../../ui/texts.js";

/** @param {string | undefined} text */
export const isMonth = (text) => /^\d{4}-(0[1-9]|1[0-2])$/.test(text ?? "");

/** @param {string} month */
export const nameMonth = (month) =>
  new Intl.DateTimeFormat(language, { month: "long", year: "numeric", timeZone: "UTC" }).format(new Date(month));

/** @param {{ first_month: string, month: string }} span */
export const nameMonths = ({ first_month, month }) =>
  first_month === month ? nameMonth(month) : `${nameMonth(first_month)} – ${nameMonth(month)}`;

/** Return this month and those before it. @param {number} count */
export function recentMonths(count) {
  const [year, month] = today().split("-").map(Number);
  return Array.from({ length: count }, (_, back) =>
    new Date(Date.UTC(year, month - 1 - back)).toISOString().slice(0, 7),
  );
}
