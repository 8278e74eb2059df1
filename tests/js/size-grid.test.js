import assert from "node:assert/strict";
import { test } from "node:test";
import { addUnits, typeQuantity } from "../../store_manager/web/static/office/consignments/lines.js";
import { layOut, nextCell } from "../../store_manager/web/static/office/goods/grid-layout.js";
import * as labels from "../../store_manager/web/static/office/labels/lines.js";
import { labelsUrl, readWanted } from "../../store_manager/web/static/office/labels/links.js";
import { byOptions, compareValues } from "../../store_manager/web/static/shared/sizes.js";

const variant = (options) => ({ product_id: Object.values(options).join(" "), family: "Dress", options });
const dress = (Colour, Size) => variant({ Colour, Size });
const idsOf = (cells) => cells.map((cell) => cell?.product_id ?? null);

test("sizes run along the columns, whatever their option is called, and a missing combination is a gap", () => {
  const made = [
    ["Sand", "40"],
    ["Navy", "38½"],
    ["Red", "40"],
    ["Navy", "40"],
  ];
  const { across, columns, rows } = layOut(made.map(([Teinte, Tour]) => variant({ Teinte, Tour })));
  assert.deepEqual([across, columns], ["Tour", ["38½", "40"]]);
  assert.deepEqual(
    rows.map((row) => idsOf(row.cells)),
    [
      ["Navy 38½", "Navy 40"],
      [null, "Red 40"],
      [null, "Sand 40"],
    ],
  );
});

test("one option is one row, and a third one joins the colour", () => {
  assert.deepEqual(
    layOut([variant({ Scent: "Rose" }), variant({ Scent: "Fig" })]).rows.map((row) => idsOf(row.cells)),
    [["Fig", "Rose"]],
  );
  const jeans = ["34", "32"].flatMap((Leg) => ["31", "30", "29"].map((Waist) => variant({ Leg, Waist, Wash: "Dark" })));
  const { columns, rows } = layOut(jeans);
  assert.deepEqual(
    [columns, rows.map((row) => row.values.join())],
    [
      ["29", "30", "31"],
      ["Dark,32", "Dark,34"],
    ],
  );
});

test("every variant has exactly one cell, however its options are spelled", () => {
  let seed = 7;
  function choose(values) {
    seed = (seed * 48271) % 2147483647;
    return values[seed % values.length];
  }
  const values = ["s", "S", "XL", "Navy", "navy", "2 ans", "34B", "1/2", "½", "6X", "a,b", "0", "00", "1 kg", "(", "-"];
  for (let round = 0; round < 200; round++) {
    const option = () => [choose(["Size", "size", "Colour", "Fit"]), choose(values)];
    const variants = Array.from({ length: 8 }, () => ({ options: Object.fromEntries([option(), option()]) }));
    const placed = layOut(variants).rows.flatMap((row) => row.cells.filter(Boolean));
    assert.deepEqual([placed.length, new Set(placed).size], [8, 8]);
    const [one, other] = [choose(values), choose(values)];
    assert.equal(Math.sign(compareValues(one, other)) + Math.sign(compareValues(other, one)), 0);
  }
});

test("keys lead past missing combinations, and Enter into the next row", () => {
  const { rows } = layOut([dress("A", "S"), dress("A", "M"), dress("B", "M"), dress("C", "S")]);
  const [[small, medium], , [last]] = rows.map((row) => row.cells);
  assert.equal(nextCell(rows, small, "ArrowDown").product_id, "C S");
  assert.equal(nextCell(rows, medium, "Enter").product_id, "B M");
  assert.equal(nextCell(rows, last, "Enter"), undefined);
});

test("a list has each colour with its sizes, also if the size was named first", () => {
  const shuffled = [
    ["S", "Navy"],
    ["M", "Sand"],
    ["L", "Navy"],
    ["M", "Navy"],
  ].map(([Size, Teinte]) => variant({ Size, Teinte }));
  assert.deepEqual(idsOf(shuffled.sort(byOptions)), ["S Navy", "M Navy", "L Navy", "M Sand"]);
});

test("a variant that joins an order takes its place in its style, and its cost unless the costs differ", () => {
  const lines = [{ product: dress("Navy", "S"), quantity: "2", cost: "20" }];
  assert.equal(typeQuantity(lines, dress("Navy", "M"), "3")[1].cost, "20");
  const typed = [dress("Navy", "L"), { product_id: "belt" }, dress("Navy", "XS")].reduce(
    (all, one) => typeQuantity(all, one, "1"),
    lines,
  );
  assert.deepEqual(idsOf(typed.map((line) => line.product)), ["Navy XS", "Navy S", "Navy L", "belt"]);
  const mixed = [...lines, { product: dress("Navy", "XL"), quantity: "1", cost: "22" }];
  assert.equal(addUnits(mixed, dress("Navy", "M"), () => 1)[1].cost, undefined);
});

test("a sold-out variant begins without a label, and other products with one", () => {
  const products = [dress("Navy", "S"), dress("Navy", "M"), { product_id: "tea" }, { product_id: "brie", unit: "g" }];
  const available = new Map([
    ["Navy S", 0],
    ["Navy M", 4],
    ["tea", 0],
    ["brie", 2500],
  ]);
  const lines = products.map((product) => labels.proposeLine(product, available));
  assert.deepEqual(
    lines.map((line) => line.typed),
    ["", "1", "1", "1"],
  );
  assert.deepEqual(
    labels.matchStock(lines, available).map((line) => line.typed),
    ["", "4", "", "1"],
  );
});

test("a link carries numbers, codes and prices to the labels, and repeated products add up", () => {
  const wanted = [
    { product_id: "a", copies: 2 },
    { product_id: "a", copies: 6, price: "1.99", code: "R 1&" },
    { product_id: "a", copies: 3 },
  ];
  const read = labels.joinWanted(readWanted(new URLSearchParams(labelsUrl(wanted).split("?")[1])));
  assert.deepEqual(
    read.map((one) => [one.copies, one.price, one.code]),
    [
      [5, undefined, ""],
      [6, "1.99", "R 1&"],
    ],
  );
});

test("the latest delivery of an order has all steps of its file", () => {
  const arrival = (step, note) => ({ step, note, action: "ARRIVAL", items: [{ product_id: "a", quantity: step }] });
  const steps = [arrival(2, "DN-1"), arrival(3, "DN-2"), arrival(4, "DN-2"), { step: 5, action: "CLOSING", items: [] }];
  assert.deepEqual(
    labels.listArrived(steps, 0).map((one) => one.copies),
    [3, 4],
  );
  assert.deepEqual(
    labels.listArrived(steps, 3).map((one) => one.copies),
    [3],
  );
});
