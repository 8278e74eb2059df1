import assert from "node:assert/strict";
import { test } from "node:test";
import { compareWithShop } from "../../store_manager/web/static/till/clock-checks.js";

const shop = { now: Date.parse("2026-07-01T12:00:00Z"), timezone: "America/Toronto" };

test("a device that shows the shop's time gets no warning, whatever its zone is called", () => {
  assert.deepEqual(compareWithShop({ now: shop.now + 60_000, timezone: "America/New_York" }, shop), []);
});

test("another time zone and a wrong clock each get a warning", () => {
  assert.deepEqual(compareWithShop({ now: shop.now - 600_000, timezone: "UTC" }, shop), [
    ["other_timezone", { device: "UTC", shop: "America/Toronto" }],
    ["clock_behind", { minutes: 10 }],
  ]);
  assert.deepEqual(compareWithShop({ ...shop, now: shop.now + 3_600_000 }, shop), [["clock_ahead", { minutes: 60 }]]);
});
