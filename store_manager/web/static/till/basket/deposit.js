// A deposit may be typed as an amount, or as a percentage of the total.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { parseMoney, parsePercent } from "../../ui/formats.js";

const WHOLE = 10_000n;

/** Return the amount that was typed, or null if it is none from 0 to the total. @param {string} typed @param {string} total @param {number} places */
export function parseDeposit(typed, total, places) {
  const isPercent = typed.includes("%");
  const value = isPercent ? parsePercent(typed, 2) : parseMoney(typed.trim() || "0");
  if (value === null || Number(value) < 0 || Number(value) > (isPercent ? 100 : Number(total))) {
    return null;
  }
  return isPercent ? toDecimal((toUnits(total, places) * toUnits(value, 2) + WHOLE / 2n) / WHOLE, places) : value;
}
