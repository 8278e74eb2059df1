// The days that the dashboard compares.

const DAY_MS = 86400000;
const QUARTER_HOUR_MS = 900000;

/**
 * Return the day of a clock, the same day a week before, and the end of the present quarter-hour. The last quarter-hour
 * ends with the day, so it has no `until`.
 * @param {string} clock Such as 2026-11-22T12:05.
 */
export function compareDays(clock) {
  const shown = Date.parse(`${clock}Z`);
  const end = new Date((Math.floor(shown / QUARTER_HOUR_MS) + 1) * QUARTER_HOUR_MS).toISOString().slice(11, 16);
  return {
    day: clock.slice(0, 10),
    lastWeek: new Date(shown - 7 * DAY_MS).toISOString().slice(0, 10),
    until: end === "00:00" ? undefined : end,
  };
}

/** Return the change in whole percent, or null if there is nothing to compare with. @param {number} now @param {number} before */
export const changeOf = (now, before) => (before > 0 ? Math.round((100 * (now - before)) / before) : null);
