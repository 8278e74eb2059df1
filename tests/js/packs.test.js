import assert from "node:assert/strict";
import test from "node:test";
import { Catalogue, unitsByStock } from "../../store_manager/web/static/till/catalogue.js";

const can = { product_id: "can", sku: "CAN", name: "Can", price: "2.00" };
const pack = {
  product_id: "six",
  sku: "SIX",
  name: "Six",
  price: "9.99",
  tracked: false,
  pack_of: "can",
  pack_units: 6,
};

test("a pack follows the tax class of its base product, also if that arrives later", () => {
  const catalogue = new Catalogue();
  catalogue.update([pack]);
  catalogue.update([{ ...can, tax_class: "zero" }]);
  assert.equal(catalogue.get("six")?.tax_class, "zero");
  catalogue.update([can]);
  assert.equal(catalogue.get("six")?.tax_class, undefined);
});

test("packs and loose units take one stock", () => {
  const lines = [pack, can].map((product) => ({ product, quantity: 2 }));
  assert.deepEqual([...unitsByStock(lines)], [["can", 14]]);
});
