import assert from "node:assert/strict";
import { test } from "node:test";
import { add, EMPTY, priceBasket, requestOf, takeOut } from "../../store_manager/web/static/till/basket/basket.js";
import { Catalogue } from "../../store_manager/web/static/till/catalogue.js";
import { saleRequestsOf } from "../../store_manager/web/static/till/offline/slips.js";

const NOW = new Date("2026-03-01T03:00:00Z");
const MILK = { product_id: "milk", sku: "MILK", name: "Milk", price: "10.37" };
const BRIE = { product_id: "brie", sku: "BRIE", name: "Brie", price: "10.37", unit: "g", price_per: 1000 };
const LABEL = { code: "R260301000001", price: "4.00" };
const NAMES = { categories: [], families: [], brands: [], tags: [], parts: [], steps: [], locations: [] };
const HALF = { ...NAMES, promotion_id: "half", name: "Half", kind: "each", percent: "50", products: ["milk"] };
const SHOP = {
  decimal_places: 2,
  timezone: "UTC",
  prices_include_tax: false,
  taxes: [],
  tax_classes: [],
  default_tax_class: null,
  campaign: { promotions: [HALF], at: NOW.getTime(), location: "main" },
};

const fill = (...picks) => picks.reduce((basket, pick) => add(basket, pick, NOW), EMPTY);
const totalOf = (basket) => priceBasket(basket, SHOP, NOW).total;

test("labelled units have their own line and price, and only the others get a promotion", () => {
  const basket = fill(...[undefined, LABEL, undefined, LABEL].map((label) => ({ product: MILK, label })));
  const priced = priceBasket(basket, SHOP, NOW);
  assert.deepEqual(priced.lineSavings, [1037n, 1274n]);
  assert.deepEqual(requestOf(basket, priced, 2).items, [
    { product_id: "milk", quantity: 2 },
    { product_id: "milk", quantity: 2, reduced_label: LABEL.code },
  ]);
  const { offline } = saleRequestsOf(basket, priced, { payments: [], places: 2, at: NOW.toISOString() });
  assert.equal(offline.items[1].reduced_label, LABEL.code);
  assert.deepEqual(
    offline.savings.map(({ line, amount }) => [line, amount]),
    [
      [0, "10.37"],
      [1, "12.74"],
    ],
  );
});

test("a kit that is removed leaves the labelled units in the basket", () => {
  const { lines } = takeOut(fill({ product: MILK }, { product: MILK, label: LABEL }), "milk", 1, NOW);
  assert.deepEqual(
    lines.map((line) => line.label),
    [LABEL],
  );
});

test("a label prices a weight, and never raises a price", () => {
  assert.equal(totalOf(fill({ product: BRIE, quantity: 333, label: LABEL })), 133n);
  assert.equal(totalOf(fill({ product: { ...BRIE, price: "3.00" }, quantity: 1000, label: LABEL })), 300n);
});

test("a catalogue that does not know a label takes its code for nothing else", () => {
  const known = (code) => (code === LABEL.code ? { ...LABEL, product_id: "milk" } : undefined);
  const catalogue = new Catalogue(undefined, undefined, undefined, known);
  catalogue.update([MILK]);
  assert.deepEqual(catalogue.identify(LABEL.code, 2).label, LABEL);
  assert.equal(catalogue.identify("R260301000002", 2), undefined);
});
