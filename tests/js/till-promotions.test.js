// Which promotions apply at the till. `tests/unit/money/test_savings.py` checks what they take off.

import assert from "node:assert/strict";
import { test } from "node:test";
import { checkCode, offersOf } from "../../store_manager/web/static/till/basket/promotions.js";

const NOON = "2026-06-01T12:00:00.000Z";
const usual = { kind: "each", percent: 10, categories: [], families: [], products: [], locations: [] };
const promotions = [
  { name: "always" },
  { name: "morning", ends_at: NOON },
  { name: "afternoon", starts_at: NOON },
  { name: "north", locations: ["north"] },
  { name: "last summer", code: "ETE10", ends_at: "2025-09-01T00:00:00.000Z" },
  { name: "summer", code: "ETE10", starts_at: NOON },
  { name: "spring", code: "SPRING", ends_at: NOON },
  { name: "club", code: "CLUB", locations: ["north"] },
].map((one) => ({ ...usual, ...one }));
const at = Date.parse(NOON);

test("a promotion applies from its start until before its end, at its locations, and with its code", () => {
  const names = (occasion) => offersOf(promotions, { places: 2, ...occasion }).map((one) => one.promotion.name);
  assert.deepEqual(names({ at: at - 1, location: "north" }), ["always", "morning", "north"]);
  assert.deepEqual(names({ at, location: "main", codes: [" été 10", "club"] }), ["always", "afternoon", "summer"]);
});

test("the till says why a code can't be used", () => {
  const check = (typed, when = at) => Object.values(checkCode(promotions, typed, { at: when, location: "main" }));
  assert.deepEqual(check("Été 10 "), ["ETE10", null]);
  assert.deepEqual(check("ete10", at - 1), ["ETE10", "scheduled"]);
  assert.deepEqual(check("spring"), ["SPRING", "ended"]);
  assert.deepEqual(check("club"), ["CLUB", "elsewhere"]);
  assert.deepEqual(check("nope"), ["NOPE", "unknown"]);
});
