// The till reads the labels of scales as the server does: `tests/integration/catalogue/test_scale_labels.py`.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Catalogue, priceAt } from "../../store_manager/web/static/till/catalogue.js";
import { meaningOfPick } from "../../store_manager/web/static/till/scan/scans.js";

const { products, shops } = JSON.parse(readFileSync(new URL("../support/scale_labels.json", import.meta.url), "utf8"));

for (const { about, settings, labels } of shops) {
  test(`scale labels: ${about}`, () => {
    const catalogue = new Catalogue(() => settings);
    catalogue.update(products.map((product) => ({ product_id: product.sku, ...product })));
    function meaning(code) {
      const found = catalogue.identify(code, 2);
      const pick = found && meaningOfPick(found).pick;
      return pick ? [pick.product.name, pick.quantity, pick.price].filter(Boolean).join(" ") : "unknown";
    }
    assert.deepEqual(Object.fromEntries(Object.keys(labels).map((code) => [code, meaning(code)])), labels);
  });
}

test("a sale price above the price is not charged", () => {
  const charged = ["5.00", "10.00"].map((price) => priceAt({ price, sale_price: "8.00" }, new Date()));
  assert.deepEqual(charged, ["5.00", "8.00"]);
});
