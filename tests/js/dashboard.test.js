import assert from "node:assert/strict";
import { test } from "node:test";
import { changeOf, compareDays } from "../../store_manager/web/static/office/home/days.js";

test("today is compared with the same weekday, until the end of the present quarter-hour", () => {
  assert.deepEqual(compareDays("2026-11-03T14:07"), { day: "2026-11-03", lastWeek: "2026-10-27", until: "14:15" });
  assert.deepEqual(compareDays("2027-01-01T00:00"), { day: "2027-01-01", lastWeek: "2026-12-25", until: "00:15" });
  assert.equal(compareDays("2026-11-03T23:45").until, undefined);
});

test("a change needs something to compare with", () => {
  assert.deepEqual([changeOf(150, 100), changeOf(0, 80), changeOf(5, 0), changeOf(5, -2)], [50, -100, null, null]);
});
