import assert from "node:assert/strict";
import { test } from "node:test";
import { ALL_GOODS, dealOf, termsOf } from "../../store_manager/web/static/office/promotions/sorts.js";

const NO_FIGURES = { percent: null, amount: null, price: null, minimum: null, discounted: null };
const NONE = { ...ALL_GOODS, ...NO_FIGURES, parts: [], steps: [], customer_groups: [] };
const part = (count, category) => ({ ...ALL_GOODS, categories: [category], count });
const group = (terms) => ({ ...NONE, kind: "group", ...terms });
const step = (from, percent, price = null) => ({ from, percent, price });
const tiers = (customer_groups, ...steps) => ({ ...NONE, kind: "tiers", steps, customer_groups });

test("each sort of promotion opens in the form and is saved as it was", () => {
  const stored = {
    each: { ...NONE, kind: "each", amount: "2.00", families: ["Shirt"] },
    multi: group({ parts: [part(3, "Tea")], percent: 100, discounted: 1 }),
    get: group({ parts: [part(2, "Tea"), part(1, "Mugs")], percent: 50, discounted: 1 }),
    bundle: group({ parts: [part(1, "Soup"), part(1, "Bread")], price: "9.00" }),
    spend: { ...NONE, kind: "spend", minimum: "50.00", percent: 10 },
    trade: tiers(["Trade"], step(1, 10)),
    quantity: { ...tiers(["Trade"], step(1, 10), step(12, null, "0.00")), categories: ["Wine"] },
  };
  for (const [sort, terms] of Object.entries(stored)) {
    assert.equal(dealOf(terms).sort, sort);
    assert.deepEqual(termsOf(dealOf(terms)), terms);
  }
});

test("a group whose reduced pieces begin inside a part is split there", () => {
  const deal = dealOf(group({ parts: [part(3, "Tea"), part(1, "Mugs")], percent: 50, discounted: 2 }));
  assert.deepEqual(
    deal.parts.map((one) => [one.count, one.categories[0], one.isReduced]),
    [
      [2, "Tea", false],
      [1, "Tea", true],
      [1, "Mugs", true],
    ],
  );
  assert.equal(termsOf(deal).discounted, 2);
});
