import assert from "node:assert/strict";
import { test } from "node:test";
import { billedCost } from "../../store_manager/web/static/office/import/billed-cost.js";
import { suggestFrom } from "../../store_manager/web/static/office/import/suggestions.js";

test("the most similar name is suggested first, and a size alone suggests nothing", () => {
  const suggest = suggestFrom(["Thé vert 250 g", "Thé vert 100 g", "Rice 100 g", "Mug"].map((name) => ({ name })));
  const namesFor = (text) => suggest(text).map((one) => one.name);
  assert.deepEqual(namesFor("THE VERT BIO 100G"), ["Thé vert 100 g", "Thé vert 250 g"]);
  assert.deepEqual(namesFor("White mugs"), ["Mug"]);
  assert.deepEqual(namesFor("Wall rack in oak for a mug"), []);
  assert.deepEqual(namesFor(""), []);
});

test("a new product's cost is that of a piece or a kilogram, however the supplier counts", () => {
  const costOf = (quantity, unit, caseSize) => billedCost({ quantity, unit, cost: "48.00" }, caseSize);
  assert.deepEqual(costOf(2, "case", 6), { unit: null, cost: 4 });
  assert.deepEqual(costOf(2, "dozen"), { unit: null, cost: 2 });
  assert.deepEqual(costOf(500, "g"), { unit: "g", cost: 96 });
  assert.deepEqual(costOf(0, "each"), { unit: null, cost: null });
});
