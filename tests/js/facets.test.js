import assert from "node:assert/strict";
import { test } from "node:test";
import { parseTags, testOf, writeTags } from "../../store_manager/web/static/shared/facets.js";
import { asOffer, findSavings } from "../../store_manager/web/static/till/basket/barred-offers.js";
import { Catalogue, compact } from "../../store_manager/web/static/till/catalogue.js";

const EMMA = { product_id: "emma", sku: "E", name: "Emma", price: "10", brand: "Pen Guin", tags: ["Austen, Jane"] };

test("tags come back from their text, also with commas in them", () => {
  for (const tags of [[], ["Wool", "Été"], ["Austen, Jane"], ["a, b", "c"]]) {
    assert.deepEqual(parseTags(writeTags(tags)), tags);
  }
  assert.deepEqual(parseTags(" hand  made,, HAND MADE ,wool"), ["hand made", "wool"]);
});

test("a filter ignores letter case and spaces, and keeps the facets apart", () => {
  const results = [testOf("brand", " pen  GUIN"), testOf("tag", "austen, jane"), testOf("tag", "Pen Guin")];
  assert.deepEqual(
    results.map((matches) => matches(EMMA)),
    [true, true, false],
  );
});

test("the till's own copy finds a product by its author and its brand", () => {
  const catalogue = new Catalogue();
  catalogue.update([compact(EMMA)]);
  for (const text of ["austen", "guin emma"]) {
    assert.equal(catalogue.search(text, 5)[0]?.name, "Emma");
  }
});

test("an offer by brand or tag reaches only the units for which it is not barred", () => {
  const lineOf = (product) => ({ product, quantity: 1, unitPrice: 1000n, taxes: {} });
  const lines = [EMMA, { ...EMMA, product_id: "barred" }, { product_id: "plain" }].map(lineOf);
  const units = lines.map((line, index) => ({ index, line, barred: index === 1 ? [0] : [] }));
  const sale = { lines, discounts: [], terms: { pricesIncludeTax: true, exemptFrom: [] }, places: 2 };
  const usual = { kind: "each", percent: 10, parts: [], categories: [], families: [], products: [] };
  for (const named of [{ brands: ["PEN GUIN"] }, { tags: ["austen, jane"] }]) {
    const [saving] = findSavings(units, [asOffer({ ...usual, ...named }, 2)], sale);
    assert.deepEqual(saving.lines, [100n, 0n, 0n]);
  }
});
