import assert from "node:assert/strict";
import { test } from "node:test";
import {
  listPriceChanges,
  localLinesOf,
  localPromotionOf,
} from "../../store_manager/web/static/office/products/shop-prices.js";

const SOAP = { product_id: "soap", price: "5.00", prices: { north: "8.00" } };
const SHOPS = ["main", "north", "south"];
const AT_NORTH = { field: "sale_price", how: "lower", value: "10", location: "north", isLocal: true, places: 2 };

test("a new price changes the shops without their own, and a sale price all shops that it undercuts", () => {
  const changesBy = (field, value) => listPriceChanges({ product: SOAP, values: { [field]: value } }, { field }, SHOPS);
  assert.deepEqual(changesBy("price", "6.00"), [{ before: "5.00", after: "6.00", locations: ["main", "south"] }]);
  assert.deepEqual(changesBy("sale_price", "7.00"), [{ before: "8.00", after: "7.00", locations: ["north"] }]);
  assert.deepEqual(
    changesBy("sale_price", "4.50").map((one) => one.locations),
    [["main", "south"], ["north"]],
  );
});

test("a sale in one shop starts from that shop's price, and leaves out what it does not make cheaper", () => {
  const products = [
    SOAP,
    { product_id: "tip", price: "1.00", open_price: true },
    { product_id: "comb", price: "2.05" },
  ];
  const lines = localLinesOf(products, AT_NORTH);
  assert.deepEqual(
    lines.map((line) => line.values.sale_price),
    ["7.20", "1.84"],
  );
  assert.deepEqual(listPriceChanges(lines[0], AT_NORTH, SHOPS), [
    { before: "8.00", after: "7.20", locations: ["north"] },
  ]);

  const fixed = { ...AT_NORTH, how: "set", value: "6.00" };
  assert.deepEqual(localPromotionOf(localLinesOf(products, fixed), fixed, "Sale"), {
    name: "Sale",
    kind: "tiers",
    products: ["soap"],
    locations: ["north"],
    steps: [{ from: 1, price: "6.00" }],
  });
});
