import assert from "node:assert/strict";
import { test } from "node:test";
import { periodNamed } from "../../store_manager/web/static/shared/orders/period.js";

for (const [today, name, from, to] of [
  ["2027-01-15", "last_quarter", "2026-10-01", "2026-12-31"],
  ["2027-09-15", "last_quarter", "2027-04-01", "2027-06-30"],
  ["2027-12-15", "quarter", "2027-10-01", "2027-12-15"],
  ["2027-01-03", "this_week", "2026-12-28", "2027-01-03"],
  ["2027-01-04", "this_week", "2027-01-04", "2027-01-04"],
  ["2027-01-15", "last_year", "2026-01-01", "2026-12-31"],
  ["2027-01-15", "last_month", "2026-12-01", "2026-12-31"],
  ["2028-03-15", "last_month", "2028-02-01", "2028-02-29"],
]) {
  test(`on ${today}, ${name} is from ${from} to ${to}`, (context) => {
    context.mock.method(Date, "now", () => Date.parse(`${today}T12:00`));
    assert.deepEqual(periodNamed(name), { name, from, to });
  });
}
