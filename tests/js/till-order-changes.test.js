import assert from "node:assert/strict";
import { test } from "node:test";
import { isOverdue } from "../../store_manager/web/static/shared/orders/pickup.js";
import {
  add,
  EMPTY,
  priceBasket,
  requestOf,
  setDiscount,
  setQuantity,
} from "../../store_manager/web/static/till/basket/basket.js";
import { parseDeposit } from "../../store_manager/web/static/till/basket/deposit.js";

const NOW = new Date("2026-03-01T03:00:00Z");
const SHOP = {
  decimal_places: 2,
  timezone: "UTC",
  prices_include_tax: false,
  taxes: [{ code: "TAX", rates: [{ percent: "10" }] }],
  tax_classes: [{ name: "standard", taxes: ["TAX"] }],
  default_tax_class: "standard",
};

function basketOf(product, orderTaxes) {
  const lines = [{ id: 0, product, quantity: 1, price: "5.00", orderTaxes }];
  return { ...EMPTY, lines, order: { lines, rates: {}, pricesIncludeTax: false, exemptFrom: [], shop: SHOP } };
}

for (const open_price of [false, true]) {
  const product = { product_id: "tea", sku: "TEA", name: "Tea", price: "5.00", open_price };

  test(`more units of an order get today's taxes, with ${open_price ? "an open" : "a fixed"} price`, () => {
    const untaxed = basketOf(product, []);
    assert.equal(priceBasket(setQuantity(untaxed, 0, 11, NOW), SHOP, NOW).total, 6000n);
    assert.equal(priceBasket(add(untaxed, { product, quantity: 10, price: "5.00" }, NOW), SHOP, NOW).total, 6000n);
    assert.equal(setQuantity(basketOf(product, ["TAX"]), 0, 11, NOW).lines.length, 1);
  });
}

const BIKE = { product_id: "bike", sku: "BIKE", name: "Bike", price: "9.00" };
const contents = ({ lines }) => lines.map(({ quantity, price, note }) => [quantity, price, note]);
const itemsOf = (basket) => requestOf(basket, priceBasket(basket, SHOP, NOW), 2).items;

test("only lines with the same note merge, and a request names no missing note", () => {
  const basket = ["A1", "B2", undefined, "", "A1"].reduce((one, note) => add(one, { product: BIKE, note }, NOW), EMPTY);
  assert.deepEqual(itemsOf(basket), [
    { product_id: "bike", quantity: 2, note: "A1" },
    { product_id: "bike", quantity: 1, note: "B2" },
    { product_id: "bike", quantity: 2 },
  ]);
});

test("the units of an order keep their price when they get or lose a note", () => {
  const ordered = basketOf(BIKE, ["TAX"]);
  Object.assign(ordered.lines[0], { quantity: 2, note: "A1" });
  const split = add(setQuantity(ordered, 0, 1, NOW), { product: BIKE }, NOW);
  const grown = add(split, { product: BIKE, note: "C3" }, NOW);
  assert.deepEqual(contents(grown), [
    [1, "5.00", "A1"],
    [1, "5.00", undefined],
    [1, "9.00", "C3"],
  ]);
  assert.deepEqual(
    grown.lines.map(({ id }) => id),
    [0, 1, 2],
  );
  assert.deepEqual(
    itemsOf(grown).map(({ note }) => note),
    ["A1", null, "C3"],
  );
});

test("an order's discounts are named only when they change, and a new one comes after them", () => {
  const plain = basketOf(BIKE, []);
  const discounts = [{ amount: "1.00", lineId: 0, reason: "Quote", isOfOrder: true }];
  const ordered = { ...plain, discounts, order: { ...plain.order, discounts } };
  const request = (basket) => requestOf(basket, priceBasket(basket, SHOP, NOW), 2);
  const lowered = setDiscount(ordered, 0, { percent: "50", reason: "Late" });

  assert.equal(request(JSON.parse(JSON.stringify(ordered))).discounts, undefined);
  assert.deepEqual(request(lowered).discounts, [
    { amount: "1.00", line: 0, reason: "Quote" },
    { percent: 50, line: 0, reason: "Late" },
  ]);
  assert.equal(request(lowered).expected_total, "2.00");
  assert.equal(request(setDiscount(lowered, 0, null)).discounts, undefined);
  assert.deepEqual(request({ ...ordered, discounts: [] }).discounts, []);
});

test("the discount of a line that was added to an order leaves with that line", () => {
  const grown = add(basketOf(BIKE, []), { product: { ...BIKE, product_id: "bell" } }, NOW);
  const lowered = setDiscount(grown, 1, { percent: "50", reason: "Late" });
  assert.deepEqual(setQuantity(lowered, 1, 0, NOW).discounts, []);
});

test("a deposit is an amount or a percentage, and at most the total", () => {
  const read = (...texts) => texts.map((typed) => parseDeposit(typed, "114.98", 2));
  assert.deepEqual(read("20%", " 12,5 % ", "100%", "30,00", " ").map(Number), [23, 14.37, 114.98, 30, 0]);
  assert.deepEqual(read("101%", "-5%", "%", "%20", "115", "-1", "x"), Array(7).fill(null));
});

test("a pick-up is late once its day is over", (context) => {
  context.mock.method(Date, "now", () => Date.parse("2027-01-02T18:00"));
  const moments = ["2027-01-01T23:59", "2027-01-02T00:00", "2027-01-02T09:00", null];
  const late = moments.map((moment) => isOverdue(moment, "main"));
  assert.deepEqual(late, [true, false, false, false]);
});
