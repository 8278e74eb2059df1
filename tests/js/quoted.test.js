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

test("a quote without terms keeps a deleted promotion only while the basket has all of it", () => {
  const whole = basketOf([{ promotion_id: "p", name: "Third free", code: null, line: 0, amount: "10.37" }]);
  assert.equal(request(whole).expected_total, "19.74");
  assert.equal(request(add(whole, { product: LAMP }, NOW)).expected_total, "34.74");
  assert.equal(request(setQuantity(whole, 0, 1, NOW)).expected_total, "10.04");
});

const GOODS = { products: ["lamp", "oil"], categories: [], families: [], locations: [] };
const HALF = { promotion_id: "half", name: "Half", kind: "each", percent: 50, ...GOODS };
const CASE = { promotion_id: "case", name: "Case", kind: "tiers", steps: [{ from: 2, percent: 20 }], ...GOODS };
const campaignOf = (promotions) => ({ promotions, at: NOW.getTime(), location: "main" });
const totalOf = (basket, promotions) => priceBasket(basket, { ...SHOP, campaign: campaignOf(promotions) }, NOW).total;

/** Two lamps at 10.00, with 20 % off from two, and then a discount of 10 %. */
const QUOTE = {
  quote_id: "q",
  discount_reason: "Deal",
  lines: [{ product_id: "lamp", quantity: 2, unit_price: "10.00", discount: "1.60" }],
  savings: [{ promotion_id: "case", name: "Case", code: null, line: 0, amount: "4.00" }],
  promotions: [CASE],
  line_terms: [{ percent: 10 }],
};
const OIL = { product_id: "oil", price: "4.00" };
const lamps = (units) => add({ ...EMPTY, quote: QUOTE }, { product: LAMP, quantity: units }, NOW);

test("quoted units get the quote's offers and none of today's, and other goods get only today's", () => {
  const oneWithOil = add(lamps(1), { product: OIL }, NOW);
  const totals = [lamps(2), lamps(1), oneWithOil].map((basket) => totalOf(basket, [HALF]));
  assert.deepEqual(totals, [1440n, 900n, 900n + 200n]);
});

test("quoted and further units count together towards a step", () => {
  assert.equal(totalOf(add(lamps(1), { product: OIL }, NOW), [CASE]), 720n + 320n);
});

test("an order gets the quote's price and discount back with its units", () => {
  const lines = [{ id: 0, product: LAMP, quantity: 1, price: "10.00", orderTaxes: [] }];
  const terms = { rates: {}, pricesIncludeTax: false, exemptFrom: [], campaign: campaignOf([]) };
  const order = { ...terms, lines, quote: QUOTE, replacedDiscounts: [] };
  const more = setQuantity({ ...EMPTY, lines, order }, 0, 3, NOW);
  assert.deepEqual([shown(more), totalOf(more, [])], [["2 × 10.00", "1 × 15.00"], 1440n + 1200n]);
});
