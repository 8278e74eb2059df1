import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Keystrokes, likeliest } from "../../store_manager/web/static/shared/keystrokes.js";
import { Catalogue, compact } from "../../store_manager/web/static/till/catalogue.js";
import { interpret, ScanQueue } from "../../store_manager/web/static/till/scan/scans.js";

const product = (sku, name, more) => ({ product_id: sku, sku, name, price: "10.00", ...more });
const PRODUCTS = [
  product("2X4-STUD", "Stud"),
  product("3XROLL", "Triple pack"),
  product("ROLL", "Paper"),
  product("USED", "Old novel", { barcode: "080442957X" }),
  product("3XL-HOOD", "Hoodie"),
  product("FRAME", "10x15 frame"),
  product("TOOL-120", "Tool 120"),
  product("JUICE", "Orange juice 1.5 L", { barcode: "042100005264" }),
  product("BOOK", "Cœur d’été", { barcodes: ["9780306406157"] }),
  product("BRIE", "Brie", { unit: "g", price_per: 1000, scale_code: "2100042" }),
  product("HAM", "Ham", { open_price: true, scale_code: "212345" }),
  product("TS-S", "Shirt", { family: "Shirt", options: { Size: "S" } }),
  product("TS-M", "Shirt", { family: "Shirt", options: { Size: "M" } }),
];

function finder(fetchProducts = async () => true) {
  const catalogue = new Catalogue();
  catalogue.update(PRODUCTS);
  return { catalogue, places: 2, hasAllProducts: true, fetchProducts };
}

async function meaning(text, own = finder()) {
  const { state, pick, products } = await interpret(own, [text]);
  return [state, pick?.quantity, pick?.product.sku, pick?.price, products?.map((one) => one.sku)]
    .filter(Boolean)
    .join(" ");
}

for (const [text, expected] of Object.entries({
  "2X4-STUD": "found 1 2X4-STUD",
  "3xroll": "found 1 3XROLL",
  "3XL-HOOD": "found 1 3XL-HOOD",
  "10x15 frame": "found 1 FRAME",
  "3*ROLL": "found 3 ROLL",
  "4 x roll": "found 4 ROLL",
  "2*coeur ete": "found 2 BOOK",
  "5XROLL": "unknown",
  "TOOL-12": "several TOOL-120",
  "1,5": "several JUICE",
  "juice 15": "unknown",
  "0042100005264": "found 1 JUICE",
  "04252614": "found 1 JUICE",
  "010004210000526417261231": "found 1 JUICE",
  "978030640615751299": "found 1 BOOK",
  "0-306-40615-2": "found 1 BOOK",
  "0306406153": "unknown",
  9780804429573: "found 1 USED",
  2100042003330: "found 333 BRIE",
  2100042003339: "unknown",
  212345012994: "found 1 HAM 12.99",
  "3*BRIE": "incomplete BRIE",
  ham: "incomplete 1 HAM",
  shirt: "several TS-M,TS-S",
  "shirt m": "found 1 TS-M",
})) {
  test(`“${text}” means: ${expected}`, async () => assert.equal(await meaning(text), expected));
}

test("a code is called unknown only if the server was asked", async () => {
  assert.equal(
    await meaning(
      "99999999",
      finder(async () => false),
    ),
    "unreachable",
  );
});

test("a barcode follows the product that took it over, and a retired product is gone", async () => {
  const own = finder();
  own.catalogue.update([product("ROLL", "Paper", { barcode: "042100005264" }), product("JUICE", "Juice")], ["BOOK"]);
  assert.equal(await meaning("042100005264", own), "found 1 ROLL");
  assert.equal(await meaning("9780306406157", own), "unknown");
});

test("the copy keeps no cost", () => {
  assert.deepEqual(compact({ sku: "A", cost: "1.00", barcode: null }), { sku: "A" });
});

test("a US scanner on a French layout is read by its keys, and French words stay", () => {
  const keys = new Keystrokes();
  for (const [key, digit] of Object.entries({ é: 2, à: 0, "&": 1, "'": 4, "(": 5, "-": 6 })) {
    keys.note({ key, code: `Digit${digit}`, shiftKey: false });
  }
  assert.equal(likeliest(keys.readings("éà&'(-")), "201456");
  assert.deepEqual(keys.readings("pasted"), ["pasted"]);
  assert.equal(likeliest(["Hélène", "H2l7ne"]), "Hélène");
});

test("no scan is lost or held up by a slow look-up, and a failed one stays", async () => {
  const answers = [];
  const own = finder(() => new Promise((resolve) => answers.push(resolve)));
  const taken = [];
  const queue = new ScanQueue((entry) => entry.state === "found" && taken.push(entry.pick.product.sku));
  for (const text of ["NEW-1", "ROLL", "NONE-1", "DISMISSED-1", "ROLL"]) {
    queue.push(text, interpret(own, [text]));
  }
  assert.deepEqual([taken, queue.isLooking], [["ROLL", "ROLL"], true]);

  queue.dismiss(queue.entries.at(-1).id);
  own.catalogue.update([product("NEW-1", "New"), product("DISMISSED-1", "Other")]);
  for (const resolve of answers) {
    resolve(true);
  }
  await setImmediate();

  assert.deepEqual(taken, ["ROLL", "ROLL", "NEW-1"]);
  assert.deepEqual(
    queue.entries.map(({ text, state }) => [text, state]),
    [["NONE-1", "unknown"]],
  );
});

test("a former SKU scans until another product has it", () => {
  const catalogue = new Catalogue();
  const scanned = (code) => catalogue.identify(code, 2)?.product.name;
  catalogue.update([compact(product("SLED-3", "Sled", { former_skus: ["SLED-1", "Sled-2"] }))]);
  assert.deepEqual(["sled-1", "SLED-2", "SLED-3"].map(scanned), ["Sled", "Sled", "Sled"]);
  catalogue.update([product("SLED-2", "Skates")]);
  assert.equal(scanned("SLED-2"), "Skates");
  catalogue.update([product("SLED-3", "Sled", { former_skus: ["SLED-1"] })], ["SLED-2"]);
  assert.deepEqual(["SLED-1", "SLED-2"].map(scanned), ["Sled", undefined]);
});
