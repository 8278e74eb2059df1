import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { isSearchChord, KeyReader } from "../../store_manager/web/static/office/search/keys.js";
import { Search } from "../../store_manager/web/static/office/search/search.js";

// The pages read their texts when they are imported. French has the accents.
const folder = new URL("../../store_manager/web/texts/areas/", import.meta.url);
const areas = readdirSync(folder)
  .filter((name) => name.endsWith(".fr.json"))
  .map((name) => [name.split(".")[0], JSON.parse(readFileSync(new URL(name, folder), "utf-8"))]);
const textContent = JSON.stringify(Object.fromEntries(areas));
globalThis.document = {
  getElementById: () => ({ textContent }),
  documentElement: { lang: "fr" },
  addEventListener: () => {},
};
const { findAll } = await import("../../store_manager/web/static/office/search/answer.js");
const { loadSession } = await import("../../store_manager/web/static/ui/session.js");

const VIEWER = ["list_products", "scan_product"];
const CLERK = [...VIEWER, "list_users", "list_orders", "list_invoices", "get_invoice", "list_suppliers"];
const OWNER = [...CLERK, "create_product", "create_supplier", "change_shop", "report_sales_by_day", "report_taxes"];
const BARCODE = "4006381333931";

const tea = { product_id: "tea", name: "Thé", sku: "TEA", price: "4.35" };
const sale = {
  order_id: "sale",
  number: "7KQ4-M2XD",
  status: "FULFILLED",
  lines: [{ quantity: 1 }],
  total: "4.35",
  currency: "CAD",
  created_at: "2026-11-03T12:00:00Z",
};
const refusal = (status, more) => ({ status, code: "REFUSED", ...more });

/** Sign in to a shop that responds with these bodies, by path. Return the paths that are asked for afterwards. */
async function openShop(operations, bodies = {}) {
  const all = {
    "/session": { operations, locations: [] },
    "/shop": {
      currency: "CAD",
      timezone: "UTC",
      street: "1 rue Principale",
      tills: [{ till: "front", name: "Entrée" }],
    },
    "/products": { products: [] },
    "/users": { users: [] },
    "/orders": { orders: [] },
    "/suppliers": { suppliers: [] },
    ...bodies,
  };
  const paths = [];
  globalThis.fetch = async (address) => {
    const path = address.split("/store_manager/web")[1].split("?")[0];
    const body = all[address.slice(address.indexOf(path))] ?? all[path] ?? refusal(404);
    paths.push(path);
    return new Response(JSON.stringify(body), { status: body.code ? body.status : 200 });
  };
  await loadSession();
  paths.length = 0;
  return paths;
}

const addresses = ({ groups }) => groups.flatMap(({ options }) => options.map((option) => option.address));

test("a role is asked and shown only what it may open", async () => {
  const bodies = { "/suppliers": { suppliers: [{ supplier_id: "mill", name: "Taxidermie" }] } };
  const asked = await openShop(VIEWER, bodies);
  assert.deepEqual(addresses(await findAll("taxes 2026-11-7", false)), []);
  assert.deepEqual(asked.sort(), ["/products", "/products/scan"]);
  assert.deepEqual(addresses(await findAll("tax", false)), []);

  await openShop(CLERK, bodies); // who may list suppliers, but has no page of them
  assert.deepEqual(addresses(await findAll("tax", false)), []);

  await openShop(OWNER, bodies);
  assert.deepEqual(addresses(await findAll("tax", false)), ["#/settings/taxes", "#/reports/taxes", "#/suppliers/mill"]);
});

test("a page is found by its title and its group, whatever the accents and the letter case", async () => {
  await openShop(OWNER);
  assert.deepEqual(addresses(await findAll("GENERAL", false)), ["#/settings/shop"]);
  assert.deepEqual(addresses(await findAll("taxes  réglag", false)), ["#/settings/taxes"]);
});

test("the product of a code comes first and once, and a longer list is offered", async () => {
  const others = ["a", "b", "c"].map((product_id) => ({ ...tea, product_id }));
  await openShop(OWNER, {
    "/products/scan": { product: tea },
    "/products": { products: [...others, tea], next: "more" },
  });
  const expected = ["tea", "a", "b", "c"].map((id) => `#/products/${id}`);
  assert.deepEqual(addresses(await findAll("t&a #1", false)), [...expected, "#/products?search=t%26a+%231"]);
});

test("a receipt's number puts its sale before products that only resemble it", async () => {
  await openShop(CLERK, { "/products": { products: [tea] }, "/orders": { orders: [sale] } });
  const [first] = (await findAll("7kq4 m2xd", false)).groups[0].options;
  assert.deepEqual([first.title, first.isExact], ["Vente 7KQ4-M2XD", true]);
});

test("a receipt is found by its bare number, however many customers have such a phone number", async () => {
  const newer = ["a", "b", "c", "d"].map((order_id) => ({ ...sale, order_id }));
  for (const orders of [{ orders: newer }, refusal(400)]) {
    await openShop(CLERK, { "/orders?till=front&receipt_number=514": { orders: [sale] }, "/orders": orders });
    const [first] = (await findAll("514", false)).groups[0].options;
    assert.equal(first.address, "#/sales/sale");
    assert.match(first.note, /^Reçu 514, Entrée/);
  }
});

test("a credit note opens its page, and one of another location is not shown", async () => {
  const note = { number: "2026-11-0007", kind: "CREDIT_NOTE", order_id: "sale", total: "4.35", currency: "CAD" };
  await openShop(CLERK, {
    "/invoices/2026-11-7": { ...note, buyer: { name: "Léa" }, issued_on: "2026-11-03" },
    "/invoices/2026-11-8": refusal(403),
  });
  const [found] = (await findAll("facture 2026/11/7", false)).groups[0].options;
  assert.equal(found.address, "#/invoices/2026-11-0007");
  assert.match(found.amount, /^-4,35/);
  assert.deepEqual(await findAll("2026-11-8", false), { groups: [], failures: [], mayRetry: false });
});

test("only a barcode that is surely unknown is offered as a new product, to those who may create one", async () => {
  await openShop(OWNER);
  assert.deepEqual(addresses(await findAll(BARCODE, false)), [`#/products/new?barcode=${BARCODE}`]);
  assert.deepEqual(addresses(await findAll("AB-1234", true)), ["#/products/new?barcode=AB-1234"]);
  assert.deepEqual(addresses(await findAll("5145550102", false)), [], "a phone number");
  await openShop(CLERK);
  assert.deepEqual(addresses(await findAll(BARCODE, true)), []);
  await openShop(OWNER, { "/products/scan": refusal(503) });
  assert.deepEqual(addresses(await findAll(BARCODE, true)), []);
});

test("a source that fails says so, and the others still answer", async () => {
  const tooWide = refusal(400, { errors: [{ param: "search", message: "matches more than 100 users" }] });
  await openShop(CLERK, { "/products": { products: [tea] }, "/users": refusal(503), "/orders": tooWide });
  const answer = await findAll("thé", false);
  assert.deepEqual(addresses(answer), ["#/products/tea"]);
  assert.match(answer.failures.join(" "), /^Clients\s: la recherche a échoué\. Trop de clients/);
  assert.equal(answer.mayRetry, true);
  await openShop(CLERK, { "/orders": tooWide });
  assert.equal((await findAll("mar", false)).mayRetry, false);
});

test("a code that is too long to search for is still looked up", async () => {
  const asked = await openShop(OWNER, { "/products/scan": { product: tea } });
  assert.deepEqual(addresses(await findAll("7".repeat(101), true)), ["#/products/tea"]);
  assert.deepEqual(asked, ["/products/scan"]);
});

/** Return a search whose answers come when the test gives them, and the addresses that it opens. */
function slowSearch() {
  const waiting = new Map();
  const opened = [];
  const search = new Search({
    find: (text) => new Promise((resolve) => waiting.set(text, resolve)),
    onChange: () => {},
    onOpen: (address) => opened.push(address),
  });
  async function answer(text, options, failures = []) {
    waiting.get(text)({ groups: [{ options }], failures });
    await new Promise(setImmediate);
  }
  return { search, opened, answer };
}

test("Enter waits for the answer to the present text", async () => {
  const { search, opened, answer } = slowSearch();
  search.scan("te");
  await answer("te", [{ address: "tea" }]);
  search.type("tent ");
  search.move(1);
  search.enter();
  assert.deepEqual(opened, []);
  await answer("tent", [{ address: "tent" }, { address: "peg" }]);
  assert.deepEqual(opened, ["tent"]);
});

test("an overtaken answer is dropped, and so is the Enter that waited for it", async () => {
  const { search, opened, answer } = slowSearch();
  search.type("te");
  search.enter();
  search.scan("mug");
  await answer("mug", [{ address: "mug" }, { address: "jug" }]);
  await answer("te", [{ address: "tea" }]);
  assert.deepEqual([opened, search.active.address], [[], "mug"]);
  search.move(-1);
  search.enter();
  assert.deepEqual(opened, ["jug"]);
});

test("an early Enter opens no offer, and nothing uncertain after a failure", async () => {
  for (const [option, failures, expected] of [
    [{ address: "new", isOffer: true }, [], []],
    [{ address: "similar" }, ["failed"], []],
    [{ address: "exact", isExact: true }, ["failed"], ["exact"]],
  ]) {
    const { search, opened, answer } = slowSearch();
    search.type("123");
    search.enter();
    await answer("123", [option], failures);
    assert.deepEqual(opened, expected);
  }
});

test("a scan opens the one record with its code, unless the search was closed", async () => {
  const exact = { address: "exact", isExact: true };
  for (const [options, isClosed, expected] of [
    [[exact, { address: "similar" }], false, ["exact"]],
    [[exact, { address: "twin", isExact: true }], false, []],
    [[exact], true, []],
  ]) {
    const { search, opened, answer } = slowSearch();
    search.scan("1001");
    if (isClosed) {
      search.stop();
    }
    await answer("1001", options);
    assert.deepEqual(opened, expected);
  }
});

/** Press keys at this pace, then Enter. Return what each meant. */
function press(keys, gapMs, codes = []) {
  const reader = new KeyReader();
  const events = [...keys, "Enter"].map((key, place) => ({ key, code: codes[place], timeStamp: place * gapMs }));
  return events.map((event) => (reader.isSlash(event) ? "slash" : reader.read({ shiftKey: false, ...event })));
}

test("quick keys are a scan, also with a slash or on a French keyboard, and slow ones are not", () => {
  assert.deepEqual(press("A/12", 10), [null, null, null, null, "A/12"]);
  assert.deepEqual(press("A/12", 200), [null, "slash", null, null, null]);
  const digits = [..."123456"].map((digit) => `Digit${digit}`);
  assert.equal(press("&é\"'(-", 10, digits).at(-1), "123456");
});

test("Ctrl-K goes by the letter, and by its place on a keyboard without Latin letters", () => {
  assert.ok(isSearchChord({ key: "k", code: "KeyV", metaKey: true }), "Dvorak");
  assert.ok(isSearchChord({ key: "л", code: "KeyK", ctrlKey: true }));
  assert.ok(!isSearchChord({ key: "t", code: "KeyK", ctrlKey: true }), "Dvorak's new tab");
  assert.ok(!isSearchChord({ key: "K", code: "KeyK", ctrlKey: true, shiftKey: true }), "Firefox's console");
});
