import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

// The pages read their texts when they are imported.
const products = readFileSync(new URL("../../store_manager/web/texts/areas/products.en.json", import.meta.url));
const textContent = `{"products": ${products}}`;
globalThis.document = { getElementById: () => ({ textContent }), documentElement: { lang: "en" } };
const { LossWarning, lossTestAnywhere, lossTestAt } = await import(
  "../../store_manager/web/static/office/products/losses.js"
);
const { loadLocations } = await import("../../store_manager/web/static/ui/locations.js");

const warningFor = (values, cost) => LossWarning({ values, cost })?.props.children;

test("a sale price below the cost is a loss until its sale has ended", () => {
  const tea = { price: "5.00", sale_price: "3.00", cost: "4.00" };
  const isLoss = lossTestAt("main");
  assert.equal(isLoss({ ...tea, sale_from: "2999-01-01T00:00:00Z", sale_until: "2999-02-01T00:00:00Z" }), true);
  assert.equal(isLoss({ ...tea, sale_until: "2020-02-01T00:00:00Z" }), false);
  assert.match(warningFor({ ...tea, sale_until: "2999-02-01T00:00" }), /3\.00.*4\.00/);
  assert.equal(warningFor({ ...tea, sale_until: "2020-02-01T00:00" }), undefined);
});

test("a form without a cost, as that of a pack, is compared with the given one", () => {
  assert.match(warningFor({ price: "4,50" }, String(0.8 * 6)), /4\.50.*4\.80/);
  assert.equal(warningFor({ price: "4,80" }, String(0.8 * 6)), undefined);
});

test("a new cost is compared with the prices of all open locations", async () => {
  const locations = [{ location: "main" }, { location: "north" }, { location: "south", closed: true }];
  globalThis.fetch = async () => new Response(JSON.stringify({ locations }));
  await loadLocations();
  const isLoss = lossTestAnywhere();
  assert.equal(isLoss({ price: "5.00", prices: { north: "3.00" }, cost: "4.00" }), true);
  assert.equal(isLoss({ price: "5.00", prices: { south: "3.00" }, cost: "4.00" }), false);
});
