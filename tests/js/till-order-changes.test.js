import assert from "node:assert/strict";
import { test } from "node:test";
import { add, EMPTY, priceBasket, setQuantity } from "../../store_manager/web/static/till/basket/basket.js";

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
