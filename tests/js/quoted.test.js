import assert from "node:assert/strict";
import { test } from "node:test";
import {
  add,
  EMPTY,
  priceBasket,
  reprice,
  requestOf,
  setQuantity,
} from "../../store_manager/web/static/till/basket/basket.js";
import { withoutQuote } from "../../store_manager/web/static/till/basket/quoted.js";

const NOW = new Date("2026-11-03T12:00:00Z");
const SHOP = { decimal_places: 2, timezone: "UTC", prices_include_tax: false, taxes: [], tax_classes: [] };
const LAMP = { product_id: "lamp", sku: "LAMP", name: "Lamp", price: "15.00" };

/** Three lamps at their former price, with 1.00 off. */
function basketOf(savings = []) {
  const lines = [{ product_id: "lamp", quantity: 3, unit_price: "10.37", discount: "1.00" }];
  const quote = { quote_id: "q", discount_reason: "Dent", lines, savings };
  return { ...EMPTY, quote, lines: [{ id: 0, quoteLine: 0, product: LAMP, quantity: 3, price: "10.37" }] };
}

const shown = ({ lines }) => lines.map(({ quantity, price }) => `${quantity} × ${price}`);
const request = (basket, withPrices) => requestOf(basket, priceBasket(basket, SHOP, NOW), 2, withPrices);

test("units beyond the quote have today's price, and removed ones come back at the quote's", () => {
  const more = setQuantity(basketOf(), 0, 5, NOW);
  assert.deepEqual(shown(reprice(more, () => LAMP, NOW)), ["3 × 10.37", "2 × 15.00"]);
  assert.deepEqual(request(more).quote_lines, [0, null]);
  const emptied = setQuantity(basketOf(), 0, 0, NOW);
  assert.equal(request(emptied).quote_id, undefined);
  assert.deepEqual(shown(add(emptied, { product: LAMP, quantity: 4 }, NOW)), ["3 × 10.37", "1 × 15.00"]);
  assert.deepEqual(shown(reprice(withoutQuote(basketOf()), () => LAMP, NOW)), ["3 × 15.00"]);
});

test("a part gets its share of the discount, which only an offline sale names", () => {
  const part = setQuantity(basketOf(), 0, 2, NOW);
  assert.deepEqual([request(part).expected_total, request(part).discounts], ["20.07", undefined]);
  assert.deepEqual(request(part, true).discounts, [{ amount: "0.67", line: 0, reason: "Dent" }]);
});

test("the quote's promotion holds only while the basket has all of the quote", () => {
  const whole = basketOf([{ promotion_id: "p", name: "Third free", code: null, line: 0, amount: "10.37" }]);
  assert.equal(request(whole).expected_total, "19.74");
  assert.equal(request(add(whole, { product: LAMP }, NOW)).expected_total, "34.74");
  assert.equal(request(setQuantity(whole, 0, 1, NOW)).expected_total, "10.04");
});
