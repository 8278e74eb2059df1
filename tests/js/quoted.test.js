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

const GOODS = { products: ["lamp", "oil"], categories: [], families: [], locations: [] };
const HALF = { promotion_id: "half", name: "Half", kind: "each", percent: 50, ...GOODS };
const campaign = { promotions: [HALF], at: NOW.getTime(), location: "main" };
const totalWithHalfOff = (basket) => priceBasket(basket, { ...SHOP, campaign }, NOW).total;

/** Two lamps on these terms of a quote. */
function quoteOf(unit_price, discount, savings = []) {
  return { quote_id: "q", lines: [{ product_id: "lamp", quantity: 2, unit_price, discount }], savings };
}

test("today's promotion never adds to the discount or the lower price of a quote", () => {
  const totalOfOne = (price, discount) => {
    const lines = [{ id: 0, quoteLine: 0, product: LAMP, quantity: 1, price }];
    return totalWithHalfOff({ ...EMPTY, quote: quoteOf(price, discount), lines });
  };
  assert.deepEqual(
    [totalOfOne("15.00", "2.00"), totalOfOne("9.00", "0"), totalOfOne("15.00", "0")],
    [1400n, 900n, 750n],
  );
});

test("an order keeps the promotion of its quote while it has all of the quote", () => {
  const quote = quoteOf("15.00", "1.00", [{ promotion_id: "p", name: "Ended", code: null, line: 0, amount: "20.01" }]);
  const lines = [{ id: 0, product: LAMP, quantity: 2, price: "15.00", orderTaxes: [] }];
  const order = { lines, rates: {}, pricesIncludeTax: false, exemptFrom: [], campaign, quote };
  const basket = { ...EMPTY, lines, order };
  assert.equal(totalWithHalfOff(add(basket, { product: { product_id: "oil", price: "4.00" } }, NOW)), 999n + 200n);
  const split = ["Red", "Blue"].map((note, id) => ({ ...lines[0], id, quantity: 1, note }));
  assert.equal(totalWithHalfOff({ ...basket, lines: split }), 999n);
  const part = setQuantity(basket, 0, 1, NOW);
  assert.equal(totalWithHalfOff(part), 750n);
  assert.equal(totalWithHalfOff({ ...part, discounts: [{ amount: "1.00", lineId: 0, reason: "Dent" }] }), 1400n);
});
