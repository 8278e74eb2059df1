// The days with which a period is compared, and the slots of its chart.
// All days are calendar dates such as 2026-11-22, so a change to or from summer time moves none of them.

/** @typedef {{ from: string, to: string }} Range Both days belong to it. */
/** @typedef {Range & { until?: string }} Earlier `until` is the time at which its last day is as far as today is now. */
/** @typedef {"before" | "year"} Comparison */
/** @typedef {"none" | "figure" | "percent"} Contrast With `figure`, only the earlier figure is shown. */
/** @typedef {"day" | "week" | "month" | "year"} Unit */

const DAY_MS = 86400000;
const QUARTER_HOUR_MS = 900000;
const WEEK_DAYS = 7;
const YEAR_MONTHS = 12;

/** The months of the presets that follow the calendar, and are still running. @type {Record<string, number | undefined>} */
const RUNNING_MONTHS = { month: 1, quarter: 3, year: YEAR_MONTHS };

/** The presets that count back from today. They are no month, even if their days happen to be one. */
const ROLLING = ["week", "days30"];

/** The most days that a chart shows in each unit. @type {[Unit, number][]} */
const MAX_DAYS_OF_UNITS = [
  ["day", 45],
  ["week", 140],
  ["month", 1100],
];

/** @param {number} moment */
const dayOf = (moment) => new Date(moment).toISOString().slice(0, 10);

/** @param {string} day @param {number} count */
export const addDays = (day, count) => dayOf(Date.parse(day) + count * DAY_MS);

/** @param {Range} range */
const countDays = ({ from, to }) => (Date.parse(to) - Date.parse(from)) / DAY_MS + 1;

/** Return the last day of a day's month, or of the month that many later. @param {string} day */
const endOfMonth = (day, count = 0) => dayOf(Date.UTC(Number(day.slice(0, 4)), Number(day.slice(5, 7)) + count, 0));

/** @param {string} one @param {string} other */
const firstOf = (one, other) => [one, other].sort()[0];

/** Return the same day of another month, or that month's last day if it is shorter. @param {string} day @param {number} count */
function addMonths(day, count) {
  const end = endOfMonth(day, count);
  return firstOf(end.slice(0, 8) + day.slice(8), end);
}

/** Return how many calendar months a period spans, or 0 if it does not follow the calendar. @param {Range & { name: string }} period */
function countMonths({ name, from, to }) {
  const isWhole = from.endsWith("-01") && to === endOfMonth(to) && !ROLLING.includes(name);
  const indexOf = (/** @type {string} */ day) => YEAR_MONTHS * Number(day.slice(0, 4)) + Number(day.slice(5, 7));
  return RUNNING_MONTHS[name] ?? (isWhole ? indexOf(to) - indexOf(from) + 1 : 0);
}

/** Return the end of the present quarter-hour. The last one ends with the day, and gives nothing. @param {string} clock */
function endOfQuarterHour(clock) {
  const next = Math.floor(Date.parse(`${clock}Z`) / QUARTER_HOUR_MS) + 1;
  const end = new Date(next * QUARTER_HOUR_MS).toISOString().slice(11, 16);
  return end === "00:00" ? undefined : end;
}

/**
 * Return the days with which a period is compared. A running period is compared as far as it has come.
 *
 * | the period                        | the period before             | example                        |
 * |-----------------------------------|-------------------------------|--------------------------------|
 * | whole months                      | as many whole months          | February: all of January       |
 * | a running month, quarter or year  | the same dates of the last    | March 1 to 12: February 1 to 12 |
 * | up to seven days                  | the same weekdays a week ago  | today: last Tuesday            |
 * | any other days                    | as many days just before them | 30 days: the 30 before         |
 *
 * @param {Range & { name: string }} period @param {Comparison} comparison
 * @param {string} clock The shop's time now, such as 2026-11-22T12:05.
 * @returns {Earlier}
 */
export function earlierDays(period, comparison, clock) {
  const today = clock.slice(0, 10);
  const isRunning = period.from <= today && today <= period.to;
  const last = isRunning ? today : period.to;
  const until = isRunning ? endOfQuarterHour(clock) : undefined;
  const months = comparison === "year" ? YEAR_MONTHS : countMonths(period);
  if (months === 0) {
    const days = Math.max(countDays(period), WEEK_DAYS);
    return { from: addDays(period.from, -days), to: addDays(last, -days), until };
  }
  const endsWithMonth = !isRunning && last === endOfMonth(last);
  const to = endsWithMonth ? endOfMonth(last, -months) : addMonths(last, -months);
  // On March 30, all of February has passed.
  const hasSameDate = to.slice(8) === last.slice(8);
  return { from: addMonths(period.from, -months), to, until: hasSameDate ? until : undefined };
}

/**
 * Return how figures are set beside earlier ones. A percentage of today so far against a whole day would mislead.
 * @param {Earlier | undefined} earlier @param {boolean} [endsDayEarly] Whether the earlier figures heed `until`.
 * @returns {Contrast}
 */
export function contrastWith(earlier, endsDayEarly = false) {
  if (!earlier) {
    return "none";
  }
  return earlier.until && earlier.from === earlier.to && !endsDayEarly ? "figure" : "percent";
}

/** Return the change in whole percent. A base of zero or less has none. @param {number} now @param {number} before */
export const changeOf = (now, before) => (before > 0 ? Math.round((100 * (now - before)) / before) : null);

/** Return the days that a range has of a month. @param {string} month Such as 2026-11. @param {Range} range */
export function daysOfMonth(month, range) {
  const first = `${month}-01`;
  const from = range.from > first ? range.from : first;
  const to = firstOf(endOfMonth(first), range.to);
  return { from, to, isWhole: from === first && to === endOfMonth(first) };
}

/** Return the unit in which the columns of a period's chart stay wide enough for a phone. @param {Range} range */
export const unitFor = (range) => MAX_DAYS_OF_UNITS.find(([, days]) => countDays(range) <= days)?.[0] ?? "year";

/** Cut a range into days, sevens of days, or calendar months or years. @param {Range} range @param {Unit} unit @returns {Range[]} */
export function cutIntoSlots(range, unit) {
  /** @type {Record<Unit, (day: string) => string>} */
  const endings = {
    day: (day) => day,
    week: (day) => addDays(day, WEEK_DAYS - 1),
    month: (day) => endOfMonth(day),
    year: (day) => `${day.slice(0, 4)}-12-31`,
  };
  const slots = [];
  let from = range.from;
  while (from <= range.to) {
    const to = firstOf(endings[unit](from), range.to);
    slots.push({ from, to });
    from = addDays(to, 1);
  }
  return slots;
}
