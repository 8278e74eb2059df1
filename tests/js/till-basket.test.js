import assert from "node:assert/strict";
import { test } from "node:test";
import {
  add,
  EMPTY,
  priceBasket,
  reprice,
  requestOf,
  setDiscount,
  setQuantity,
} from "../../store_manager/web/static/till/basket/basket.js";

const NOW = new Date("2026-03-01T03:00:00Z");
const SHOP = {
  decimal_places: 2,
  timezone: "America/Toronto",
  prices_include_tax: false,
  taxes: [
    { code: "GST", rates: [{ percent: "5" }, { percent: "6", from: "2026-03-01" }] },
    { code: "QST", rates: [{ percent: "10" }] },
  ],
  tax_classes: [
    { name: "standard", taxes: ["GST", "QST"] },
    { name: "Exonéré", taxes: [] },
  ],
  default_tax_class: "standard",
};
const TEA = { product_id: "tea", sku: "TEA", name: "Tea", price: "10.00" };
const BRIE = {
  product_id: "brie",
  sku: "BRIE",
  name: "Brie",
  price: "32.00",
  unit: "g",
  price_per: 1000,
  tax_class: "exonere",
};

const fill = (...picks) => picks.reduce((basket, pick) => add(basket, pick, NOW), EMPTY);
const request = (basket, withPrices) => requestOf(basket, priceBasket(basket, SHOP, NOW), 2, withPrices);
const lines = (basket) => basket.lines.map((line) => `${line.quantity} at ${line.price}`);

test("pieces share a line, each weighing has its own, and taxes are those of the shop's day", () => {
  const basket = fill(
    { product: TEA },
    { product: BRIE, quantity: 333 },
    { product: TEA },
    { product: BRIE, quantity: 333 },
  );
  assert.deepEqual(lines(basket), ["2 at 10.00", "333 at 32.00", "333 at 32.00"]);
  assert.equal(request(basket).expected_total, "44.32");
});

test("a request names only open prices, unless it is for an offline sale", () => {
  const basket = fill(
    { product: TEA, price: "0.01" },
    { product: { ...TEA, product_id: "misc", open_price: true }, price: "3.00" },
  );
  assert.deepEqual(
    request(basket).items.map((item) => item.unit_price),
    [undefined, "3.00"],
  );
  assert.deepEqual(
    request(basket, true).items.map((item) => item.unit_price),
    ["10.00", "3.00"],
  );
});

test("a discount follows its line, and is never more than the line", () => {
  let basket = fill({ product: BRIE, quantity: 1 }, { product: TEA, quantity: 2 });
  basket = setDiscount(basket, 1, { amount: "15.00", reason: "Dented" });
  basket = setQuantity(setQuantity(basket, 0, 0, NOW), 1, 1, NOW);
  assert.deepEqual(request(basket).discounts, [{ amount: "10.00", line: 0, reason: "Dented" }]);
  assert.deepEqual(setQuantity(basket, 1, 0, NOW).discounts, []);
});

test("a gift card has no tax and no discount, and an exempt customer pays only the other taxes", () => {
  const customer = { user_id: "zoe", name: "Zoé", tax_exemption: "Card 1", exempt_from: "qst" };
  const basket = { ...fill({ product: TEA }), cards: [{ code: "A", amount: "25.00" }], customer };
  assert.equal(request(setDiscount(basket, undefined, { percent: "50", reason: "Staff" })).expected_total, "30.25");
});

test("a line takes the price that applies now, and remembers the one that it showed", () => {
  const reduced = { ...TEA, sale_price: "8.00", sale_until: "2026-03-01T03:00:01Z" };
  const [line] = reprice(fill({ product: reduced }), () => reduced, new Date("2026-03-01T03:00:01Z")).lines;
  assert.deepEqual([line.priceBefore, line.price], ["8.00", "10.00"]);
});

test("the units of a changed order keep their prices, and more units cost today's", () => {
  const kept = ["6.00", "9.00"].map((price, id) => ({ id, product: TEA, quantity: 1, price, orderTaxes: [] }));
  const order = { lines: kept, rates: {}, pricesIncludeTax: false, exemptFrom: [] };
  const basket = reprice({ ...EMPTY, lines: kept, order }, () => TEA, NOW);
  assert.equal(request(basket).expected_total, "15.00");
  assert.deepEqual(lines(setQuantity(basket, 0, 2, NOW)), ["1 at 6.00", "1 at 9.00", "1 at 10.00"]);
  assert.deepEqual(lines(setQuantity(basket, 0, 0, NOW)), ["1 at 6.00"]);
});

test("a customer who is exempt from a part of a tax pays the rest, also of a price that includes it", () => {
  const customer = { user_id: "zoe", name: "Zoé", tax_exemption: "Card 1", exempt_from: "qst:7.5" };
  const basket = { ...fill({ product: TEA, quantity: 23 }), customer };
  const onTop = priceBasket(basket, SHOP, NOW);
  assert.deepEqual([onTop.taxes, onTop.total], [{ GST: 1150n, QST: 575n, "QST:7.5": 0n }, 24725n]);
  const included = priceBasket(basket, { ...SHOP, prices_include_tax: true }, NOW);
  assert.deepEqual([included.taxes, included.total], [{ GST: 1000n, QST: 500n, "QST:7.5": 0n }, 21500n]);
});
