import assert from "node:assert/strict";
import { test } from "node:test";
import { compareValues } from "../../store_manager/web/static/shared/sizes.js";
import { Catalogue } from "../../store_manager/web/static/till/catalogue.js";
import { Shelf } from "../../store_manager/web/static/till/grid/tiles.js";
import { matching, optionsOf, sharedBy } from "../../store_manager/web/static/till/grid/variants.js";

const product = (name, more) => ({ product_id: name, sku: name, name, price: "1.00", ...more });
const shirt = (Size, Colour) => product(`Shirt ${Size} ${Colour}`, { family: "Shirt", options: { Size, Colour } });
const names = (tiles) => tiles.map((tile) => (tile.products.length ? tile.name : "gap"));

function shelfOf(products) {
  const catalogue = new Catalogue();
  catalogue.update(products);
  const shelf = new Shelf(catalogue);
  shelf.update(true);
  return { catalogue, shelf };
}

test("the product of the cancellation fees is not among the tiles", () => {
  const { shelf } = shelfOf([product("Tea"), product("Cancellation fee", { sku: "CANCELLATION-FEE" })]);
  assert.deepEqual(names(shelf.tilesOf()), ["Tea"]);
});

test("tiles are in the order of their names, and a family is one tile", () => {
  const { shelf } = shelfOf([
    product("Tea 10"),
    shirt("S", "Red"),
    product("Éclair"),
    shirt("M", "Red"),
    product("Tea 2"),
  ]);
  assert.deepEqual(names(shelf.tilesOf()), ["Éclair", "Shirt", "Tea 2", "Tea 10"]);
  assert.equal(shelf.tileOf("Shirt M Red"), shelf.tileOf("Shirt S Red"));
});

test("no tile moves when products are added, renamed or retired", () => {
  const category = "Fruit";
  const { catalogue, shelf } = shelfOf(["Fig", "Kiwi", "Pear"].map((name) => product(name, { category })));
  catalogue.update([product("Apple", { category }), product("Pear", { name: "Bosc", category })], ["Fig"]);
  shelf.update(true);
  assert.deepEqual(names(shelf.tilesOf()), ["gap", "Kiwi", "Bosc", "Apple"]);
  assert.deepEqual(shelf.tilesOf(category), shelf.tilesOf());
});

test("no tile or tab moves when a product changes its category", () => {
  const fruit = ["Fig", "Kiwi"].map((name) => product(name, { category: "Fruit" }));
  const { catalogue, shelf } = shelfOf([...fruit, product("Oolong", { category: "Tea" })]);
  catalogue.update([product("Fig", { category: "Tea" }), product("Atlas", { category: "Books" })]);
  shelf.update(true);
  assert.deepEqual([...shelf.hues.keys()], ["Fruit", "Tea", "Books"]);
  assert.deepEqual(names(shelf.tilesOf("Fruit")), ["gap", "Kiwi"]);
  assert.deepEqual(names(shelf.tilesOf("Tea")), ["Oolong", "Fig"]);
});

test("a family is one tile in any letter case", () => {
  const { catalogue, shelf } = shelfOf([shirt("S", "Red"), { ...shirt("M", "Red"), family: "SHIRT" }]);
  assert.equal(shelf.tilesOf().length, 1);
  assert.equal(catalogue.variantsOf("Shirt").length, 2);
});

test("twelve categories have twelve colours", () => {
  const { shelf } = shelfOf(
    [..."abcdefghijklm"].map((name) => product(name, { category: `Aisle ${name.repeat(12)}` })),
  );
  assert.equal(new Set([...shelf.hues.values()].slice(0, 12)).size, 12);
  assert.ok([...shelf.hues.values()].every(Number.isInteger));
});

test("sizes are in their natural order", () => {
  for (const sizes of [
    ["XXS", "xs", "S", "M", "L", "XL", "2XL", "XXXL", "4XL", "One size"],
    ["TP", "P", "M", "G", "TG", "TTG"],
    ["Extra small", "Small", "Medium", "Large", "X-Large"],
    ["Petit", "Moyen", "Grand", "Très grand"],
    ["9", "9,5", "10", "10.25", "10.5", "42"],
    ["250 g", "500g", "1 kg", "2.5 kg"],
    ["33 cl", "750 ml", "1 L", "2 L"],
    ["XS", "XS/S", "S", "S-M", "M (38-40)", "M/L", "L", "XL"],
    ["L", "1X", "2X", "3X", "4TG", "5XL"],
    ["00", "0", "2", "9", "9½", "10", "10 1/2", "11", "EU 38", "38 2/3", "39⅓", "Pointure 40"],
    ["30/32", "30/34", "W31 L30", "32x30", "32/32", "32/34"],
    ["Preemie", "NB", "0-3 months", "3M", "3-6m", "9 mos", "12M", "18-24M", "2T", "3Y", "4T", "5", "6", "6X", "7"],
    ["Naissance", "1 mois", "6 mois", "18 mois", "2 ans", "2/3 ans", "10 ans", "14 ans", "S"],
    ["32AA", "32A", "32B", "32D", "32DD", "32G", "34A", "34DDD", "85B", "90A", "100C"],
    ["1/4 lb", "8 oz", "3/4 lb", "1 lb"],
    ["8 mm", "50 cm", "1 m", "2,5 m"],
    ["Blue", "Écru", "Green"],
  ]) {
    assert.deepEqual([...sizes].reverse().sort(compareValues), sizes);
  }
});

test("a choice of options leaves the variants that have them", () => {
  const shirts = [shirt("L", "Red"), shirt("S", "Red"), shirt("S", "Blue")];
  assert.deepEqual(optionsOf(shirts), [
    { name: "Colour", values: ["Blue", "Red"] },
    { name: "Size", values: ["S", "L"] },
  ]);
  assert.deepEqual(matching(shirts, { Size: "L", Colour: "Blue" }), []);
  assert.deepEqual(sharedBy(matching(shirts, { Size: "S" })), { Size: "S" });
});

test("a large family does not crowd other products out of a search", () => {
  const { catalogue } = shelfOf([..."123456789"].map((size) => shirt(size, "Red")).concat(product("Shirt tag")));
  assert.equal(catalogue.search("shirt", 2).length, 10);
  assert.equal(catalogue.search("shirt", 1).length, 9);
});
