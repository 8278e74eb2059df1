import assert from "node:assert/strict";
import { test } from "node:test";
import {
  countSold,
  findLatestSales,
  findPromised,
  newestOf,
  readFirstPages,
} from "../../store_manager/web/static/office/products/activity.js";

const NOW = Date.parse("2027-03-31T12:00:00Z");

const movement = (daysAgo, reason, delta, order_id = null) => ({
  created_at: new Date(NOW - daysAgo * 86_400_000).toISOString(),
  reason,
  delta,
  written_off: 0,
  order_id,
});

const MOVEMENTS = [
  movement(0.1, "RELEASED", 4, "failed"),
  movement(0.1, "FULFILLED", -4, "failed"),
  movement(0.5, "FULFILLED", -1, "in parts"),
  movement(1.2, "DAMAGED", -7),
  movement(1.5, "FULFILLED", -2, "sold short"),
  movement(1.5, "RESERVED", 2, "sold short"),
  movement(2.5, "HANDED_OVER", -5, "in parts"),
];

test("the units sold leave out losses, failed sales and what is older than 30 days", () => {
  const rows = [...MOVEMENTS, movement(30.1, "FULFILLED", -100, "old")];
  assert.deepEqual(countSold({ rows, isComplete: true }, NOW), { units: 8, days: 30, isComplete: true });
});

test("returned units are not sold, but their sale is still one of the latest", () => {
  const rows = [movement(0.05, "RETURNED", 2, "sold short"), ...MOVEMENTS, movement(31, "RETURNED", 9, "old")];
  assert.equal(countSold({ rows, isComplete: true }, NOW).units, 6);
  assert.equal(findLatestSales(rows).get("sold short"), 2);
});

test("units that came back damaged are not sold either", () => {
  const rows = [{ ...movement(0.05, "DAMAGED", 0, "sold short"), written_off: 2 }, ...MOVEMENTS];
  assert.equal(countSold({ rows, isComplete: true }, NOW).units, 6);
});

test("movements that end early count only for the whole days that they cover", () => {
  assert.deepEqual(countSold({ rows: MOVEMENTS, isComplete: false }, NOW), { units: 3, days: 2, isComplete: true });
  const ofHalfADay = { rows: MOVEMENTS.slice(0, 3), isComplete: false };
  assert.deepEqual(countSold(ofHalfADay, NOW), { units: 1, days: 1, isComplete: false });
});

test("an order that was handed over in parts is one of the latest sales, and a failed sale is none", () => {
  assert.deepEqual(Object.fromEntries(findLatestSales(MOVEMENTS)), { "in parts": 6, "sold short": 2 });
});

test("the recent sales go by the time of the sale, whenever it was uploaded", () => {
  const orders = [6, 8, 9, 13, 21, 30, 28].map((day) => ({ day, created_at: new Date(2026, 11, day).toISOString() }));
  assert.deepEqual(
    newestOf(orders).map(({ day }) => day),
    [30, 28, 21, 13, 9],
  );
});

test("an open order promises the units that it has yet to hand over, also those in packs", () => {
  const line = (fields) => ({ product_id: "can", handed_over: 0, given_up: 0, pack_of: null, ...fields });
  const sixPacks = line({ product_id: "pack", pack_of: "can", pack_units: 6, quantity: 3, given_up: 1 });
  const mixed = { lines: [line({ quantity: 5, handed_over: 2 }), sixPacks, line({ product_id: "tea", quantity: 9 })] };
  const served = { lines: [line({ quantity: 2, handed_over: 2 })] };
  assert.deepEqual(findPromised([served, mixed], "can"), [{ order: mixed, units: 15 }]);
  assert.deepEqual(findPromised([served, mixed], "pack"), [{ order: mixed, units: 2 }]);
});

test("an endless list is read for three pages, and is complete only if the wanted rows end there", async () => {
  const readPage = async (cursor) => ({ rows: [Number(cursor)], next: String(Number(cursor) + 1) });
  assert.deepEqual(await readFirstPages(readPage), { rows: [0, 1, 2], isComplete: false });
  assert.deepEqual(await readFirstPages(readPage, (row) => row === 1), { rows: [0, 1], isComplete: true });
});
