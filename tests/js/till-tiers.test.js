// Whose tiers a basket gets. `tests/unit/money/test_savings.py` checks what they take off.

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  add,
  customerOf,
  EMPTY,
  isPlain,
  priceBasket,
  setQuantity,
} from "../../store_manager/web/static/till/basket/basket.js";
import { groupOffersOf } from "../../store_manager/web/static/till/basket/order-basket.js";
import { applyTenders, overchargeOf } from "../../store_manager/web/static/till/basket/tenders.js";
import { slipOf } from "../../store_manager/web/static/till/offline/slips.js";

const NOW = new Date("2030-06-01T12:00:00Z");
const promotion = (name, more) => ({
  ...{ promotion_id: name, name, kind: "tiers", categories: [], families: [], products: [], locations: [] },
  ...more,
});
const TRADE = promotion("Trade", { customer_groups: ["Métiers"], steps: [{ from: 1, percent: 10 }] });
const CASE = promotion("Case", {
  categories: ["Wine"],
  steps: [
    { from: 6, percent: 10 },
    { from: 12, price: "8.50" },
  ],
});
const campaignOf = (promotions) => ({ promotions, at: NOW.getTime(), location: "main" });
const SHOP = { decimal_places: 2, timezone: "UTC", taxes: [], tax_classes: [] };
const priceOf = (basket, promotions = [TRADE, CASE]) =>
  priceBasket(basket, { ...SHOP, campaign: campaignOf(promotions) }, NOW);

const RED = { product_id: "red", name: "Red", category: "Wine", price: "10.00" };
const WHITE = { product_id: "white", name: "White", category: "Wine", price: "5.00" };
const wines = (red, white) =>
  add(add(EMPTY, { product: RED, quantity: red }, NOW), { product: WHITE, quantity: white }, NOW);
const TRADER = customerOf({ user_id: "u", name: "Zoé", customer_group: " metiers", phone: "514 555 0102" });

test("a tier counts across lines, and ends when pieces go", () => {
  assert.deepEqual(priceOf(wines(4, 2)).lineSavings, [400n, 100n]);
  assert.deepEqual(priceOf(setQuantity(wines(4, 2), 1, 1, NOW)).lineSavings, [0n, 0n]);
});

test("a group's price follows the customer, also from the disk, and a locked till keeps no such basket", () => {
  const basket = JSON.parse(JSON.stringify({ ...wines(1, 1), customer: TRADER }));
  const totals = [TRADER, { ...TRADER, customer_group: "Staff" }, { user_id: "v", name: "Léa" }, null].map(
    (customer) => priceOf({ ...basket, customer }).total,
  );
  assert.deepEqual([priceOf(basket).total, ...totals], [1350n, 1350n, 1500n, 1500n, 1500n]);
  assert.ok(!isPlain(basket));
});

test("further goods of an order get the prices of its present customer, and its lines keep theirs", () => {
  const [line] = wines(1, 1).lines;
  const lines = [{ ...line, orderLine: line.id, orderTaxes: [], groupOffers: ["Trade"] }];
  const withAnother = (groupOffers) => {
    const order = { lines, rates: {}, exemptFrom: [], campaign: campaignOf([TRADE]), groupOffers };
    return priceOf(add({ ...EMPTY, lines, order }, { product: line.product }, NOW)).total;
  };
  assert.deepEqual([withAnother(["Trade"]), withAnother([])], [1800n, 1900n]);
});

test("an order keeps the price that it got after its group was renamed, and gets no other group's", () => {
  const staff = promotion("Staff", { customer_groups: ["Staff"], steps: [{ from: 1, percent: 40 }] });
  const order = { customer_group: "Pros", promotions: [{ promotion_id: "Trade" }] };
  for (const group of ["Métiers", undefined]) {
    const { present, ofLine } = groupOffersOf(order, group, [TRADE, staff]);
    assert.deepEqual([present, ofLine([])], [["Trade"], ["Trade"]]);
  }
});

test("a group whose name is only an accent is not everybody", () => {
  assert.equal(priceOf(wines(1, 1), [{ ...TRADE, customer_groups: ["\u0301"] }]).total, 1500n);
});

test("a slip names the customer only if their group has saved something", () => {
  const basket = { ...wines(6, 1), customer: TRADER };
  const better = { ...CASE, steps: [{ from: 6, percent: 15 }] };
  assert.equal(slipOf(basket, priceOf(basket, [TRADE]), [], 2).customer, "Zoé");
  assert.equal(slipOf(basket, priceOf(basket, [TRADE, better]), [], 2).customer, undefined);
});

test("a group's price competes with a sale price", () => {
  const totalAt = (sale_price) =>
    priceOf({ ...add(EMPTY, { product: { ...RED, sale_price } }, NOW), customer: TRADER }).total;
  assert.deepEqual([totalAt("7.00"), totalAt("9.50")], [700n, 900n]);
  const [line] = wines(1, 1).lines;
  assert.equal(priceOf({ ...EMPTY, lines: [{ ...line, regularPrice: "20.00" }], customer: TRADER }).total, 1000n);
});

test("a line's saving leaves out what the whole basket saves", () => {
  const spend = promotion("Welcome", { kind: "spend", minimum: "1.00", amount: "3.00" });
  const { lineSavings, total } = priceOf({ ...wines(1, 1), customer: TRADER }, [spend, TRADE]);
  assert.deepEqual([lineSavings, total], [[100n, 50n], 1050n]);
});

test("the next step is the nearest one that makes the line cheaper", () => {
  const missing = (basket) => [0, 1].map((line) => priceOf(basket).nextStepOf(line)?.missing);
  assert.deepEqual(missing(wines(3, 1)), [2, 2]);
  assert.deepEqual(missing(wines(5, 2)), [5, undefined]);
  assert.deepEqual(missing({ ...wines(3, 1), customer: TRADER }), [8, undefined]);
  assert.deepEqual(missing(wines(11, 1)), [undefined, undefined]);
});

test("a card that was charged before the total fell has paid too much, unlike cash or a gift card", () => {
  const excess = (total, ...methods) => {
    const tenders = methods.map((method) => ({ method, offered: 1400n }));
    return overchargeOf(tenders, applyTenders(total, tenders, 0n).paid);
  };
  assert.equal(excess(1350n, "CASH", "CARD"), 1400n);
  assert.deepEqual(
    [excess(1400n, "CARD"), ...["CARD", "CASH", "GIFT_CARD"].map((method) => excess(1350n, method))],
    [0n, 50n, 0n, 0n],
  );
});
