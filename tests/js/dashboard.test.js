import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addDays,
  changeOf,
  contrastWith,
  cutIntoSlots,
  earlierDays,
  unitFor,
} from "../../store_manager/web/static/office/reports/periods.js";
import { dayPlot, ticksFor } from "../../store_manager/web/static/office/reports/plots.js";
import { periodNamed, presetNames, readPeriod } from "../../store_manager/web/static/shared/orders/period.js";

// A computer whose clock changes in March and November must count the same days.
process.env.TZ = "America/Toronto";

function compare(period, comparison, clock) {
  const { from, to, until } = earlierDays(readPeriod(period, "", clock.slice(0, 10)), comparison, clock);
  return [`${from}..${to}`, until].filter(Boolean).join(" ");
}

// biome-ignore format: a table
for (const [rule, clock, period, comparison, expected] of [
  ["today is compared with the same weekday, until the quarter-hour ends", "2026-11-03T14:07", "today", "before", "2026-10-27..2026-10-27 14:15"],
  ["the last quarter-hour ends with the day", "2026-11-03T23:45", "today", "before", "2026-10-27..2026-10-27"],
  ["yesterday is compared with a whole day", "2027-01-01T00:00", "yesterday", "before", "2026-12-24..2026-12-24"],
  ["a running week is compared with the same weekdays", "2026-11-03T09:00", "this_week", "before", "2026-10-26..2026-10-27 09:15"],
  ["a change to summer time moves no day", "2027-03-15T00:10", "week", "before", "2027-03-02..2027-03-08 00:15"],
  ["a running month is compared with the same dates", "2027-01-12T10:00", "month", "before", "2026-12-01..2026-12-12 10:15"],
  ["so is its first day", "2027-03-01T10:00", "month", "before", "2027-02-01..2027-02-01 10:15"],
  ["and its last day, which is not over", "2027-04-30T10:00", "month", "before", "2027-03-01..2027-03-30 10:15"],
  ["on March 30, all of February has passed", "2028-03-30T10:00", "month", "before", "2028-02-01..2028-02-29"],
  ["a whole February is compared with all of January", "2027-03-05T10:00", "last_month", "before", "2027-01-01..2027-01-31"],
  ["a whole March is compared with February alone", "2027-04-05T10:00", "last_month", "before", "2027-02-01..2027-02-28"],
  ["typed months count as months", "2027-09-05T10:00", "2027-05-01..2027-06-30", "before", "2027-03-01..2027-04-30"],
  ["a typed month that is running ends today", "2027-05-12T10:00", "2027-05-01..2027-05-31", "before", "2027-04-01..2027-04-12 10:15"],
  ["30 days stay 30 days, even if they are a month", "2027-04-30T10:00", "days30", "before", "2027-03-02..2027-03-31 10:15"],
  ["other days are compared with as many before them", "2028-06-01T10:00", "2028-03-05..2028-03-14", "before", "2028-02-24..2028-03-04"],
  ["a running quarter is compared with the start of the last", "2027-05-31T10:00", "quarter", "before", "2027-01-01..2027-02-28"],
  ["a whole quarter is compared with a whole one", "2027-07-05T10:00", "last_quarter", "before", "2027-01-01..2027-03-31"],
  ["a leap year is compared from January 1", "2028-03-01T10:00", "year", "before", "2027-01-01..2027-03-01 10:15"],
  ["the February of last year keeps its 29th", "2029-03-05T10:00", "last_month", "year", "2028-02-01..2028-02-29"],
  ["February 29 is compared with the 28th", "2028-03-01T10:00", "yesterday", "year", "2027-02-28..2027-02-28"],
]) {
  test(rule, () => assert.equal(compare(period, comparison, clock), expected));
}

test("on each day of a leap year and its neighbours, the period before each preset is not empty, and ends before it", () => {
  const names = presetNames();
  for (let day = "2027-12-01"; day < "2029-04-01"; day = addDays(day, 1)) {
    for (const name of names) {
      const period = periodNamed(name, day);
      const { from, to } = earlierDays(period, "before", `${day}T12:00`);
      assert.ok(from <= to && to < period.from, `${name} on ${day}`);
    }
  }
});

test("a base of zero or less gives no percentage", () => {
  assert.deepEqual([changeOf(150, 100), changeOf(0, 80), changeOf(5, 0), changeOf(5, -2)], [50, -100, null, null]);
});

test("the slots of a chart have each day once", () => {
  const days = { from: "2027-12-20", to: "2028-03-03" };
  assert.equal(unitFor(days), "week");
  assert.deepEqual(cutIntoSlots(days, "week").at(-1), { from: "2028-02-28", to: "2028-03-03" });
  assert.deepEqual(
    cutIntoSlots(days, "month").map(({ from, to }) => `${from}..${to}`),
    ["2027-12-20..2027-12-31", "2028-01-01..2028-01-31", "2028-02-01..2028-02-29", "2028-03-01..2028-03-03"],
  );
});

test("the chart of February has room for January 31", (context) => {
  context.mock.method(console, "error", () => {}); // there are no texts without a page
  const february = { days: { from: "2027-02-01", to: "2027-02-28" }, rows: [] };
  const january = { days: { from: "2027-01-01", to: "2027-01-31" }, rows: [{ day: "2027-01-31", amount: "10.37" }] };
  const wordsOf = (node) => (node?.props ? [node.props.children].flat(3).flatMap(wordsOf) : [node]);
  assert.ok(wordsOf(dayPlot("Revenue", february, january)).includes("Sun, Jan 31, 2027: 10.37"));
});

test("the axis of a chart has round values that enclose zero and all data", () => {
  assert.deepEqual(ticksFor([12, 370]), [0, 100, 200, 300, 400]);
  assert.deepEqual(ticksFor([-30, 45]), [-40, -20, 0, 20, 40, 60]);
  assert.equal(ticksFor([0]).length, 2);
});

test("today so far gets no percentage against a whole day", () => {
  const earlier = (from, to) => earlierDays({ name: "", from, to }, "before", "2026-11-24T09:05");
  assert.equal(contrastWith(earlier("2026-11-24", "2026-11-24")), "figure");
  assert.equal(contrastWith(earlier("2026-11-24", "2026-11-24"), true), "percent");
  assert.equal(contrastWith(earlier("2026-11-23", "2026-11-23")), "percent");
  assert.equal(contrastWith(earlier("2026-11-18", "2026-11-24")), "percent");
  assert.equal(contrastWith(undefined), "none");
});
