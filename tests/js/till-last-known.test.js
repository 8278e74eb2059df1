import assert from "node:assert/strict";
import { test } from "node:test";
import { LastKnown } from "../../store_manager/web/static/till/offline/last-known.js";
import { findHolders } from "../../store_manager/web/static/till/orders/holders.js";

function table() {
  const rows = new Map();
  return {
    rows,
    all: async () => [...rows.values()],
    get: async (key) => rows.get(key),
    update: async (key, change) => (change() === undefined ? rows.delete(key) : rows.set(key, change())),
  };
}

const order = (order_id, status, due) => ({
  ...{ order_id, number: `AAAA-000${order_id}`, status, due, location: "main", customer_name: "Ada" },
  ...{ customer_phone: "555-0142", note: "12 Main Street" },
  lines: [{ name: "Tea", quantity: 2, note: "Ring 555-0143" }],
  returns: [{ kind: "GIVEN_UP", refund: "3.50", note: "Ring 555-0144" }],
});

function shop(stockPages = 1) {
  const server = {
    at: 1_000_000,
    location: "main",
    isAway: false,
    orders: [order("1", "CONFIRMED", "7.00")],
    reads: 0,
  };
  const answer = async (page) => (server.isAway ? undefined : page);
  const source = {
    stamp: () => ({ location: server.location, at: server.at }),
    readOrders: (status) => answer({ orders: server.orders.filter((one) => one.status === status) }),
    readLow: () => answer({ stocks: [] }),
    readStocks(cursor = 0) {
      server.reads += 1;
      return answer({
        stocks: [{ product_id: `p${cursor}`, available: 3 }],
        next: cursor + 1 < stockPages ? cursor + 1 : null,
      });
    },
  };
  const [lists, units] = [table(), table()];
  async function open() {
    const known = new LastKnown(lists, units, source);
    await known.open();
    return known;
  }
  return { server, lists, open };
}

test("a reload without the server has the orders and the stock with their time, and no phone or note", async () => {
  const { server, lists, open } = shop();
  await (await open()).refresh();
  Object.assign(server, { isAway: true, at: 9_000_000 });
  const known = await open();
  await known.refresh();
  assert.deepEqual([known.orders.at, known.orders.orders[0].due], [1_000_000, "7.00"]);
  assert.deepEqual(await known.readStock("p0"), { available: 3, at: 1_000_000 });
  assert.doesNotMatch(JSON.stringify([...lists.rows]), /555|Street/);
  server.location = "north";
  assert.deepEqual([known.orders, await known.readStock("p0")], [undefined, undefined]);
});

test("what a view has read replaces an older answer, even one that is still on its way", async () => {
  const { server, open } = shop();
  const known = await open();
  await known.refresh();
  server.at += 60_000;
  const refreshing = known.refresh();
  await known.noteOrder(order("1", "PAID", "0.00"));
  await known.noteStock("p0", 8);
  await refreshing;
  assert.deepEqual([known.orders.orders.map((one) => one.due), (await known.readStock("p0")).available], [["0.00"], 8]);
  await known.noteOrder(order("1", "FULFILLED", "0.00"));
  assert.deepEqual(known.orders.orders, []);
});

test("the count of ready orders follows a delivery and a handover, and its listener hears of both", async () => {
  const { server, open } = shop();
  server.orders = [true, false, null].map((waiting, id) => ({ ...order(`${id}`, "PAID", "0.00"), waiting }));
  const known = await open();
  const counts = [];
  known.listeners.add(() => counts.push(known.readyCount));
  await known.refresh();
  server.orders[0].waiting = false;
  server.at += 30_000;
  await known.refresh();
  await known.noteOrder(order("1", "FULFILLED", "0.00"));
  assert.deepEqual(counts, [1, 2, 1]);
});

test("an order is not counted as ready while it has untracked goods to hand over", async () => {
  const { server, open } = shop();
  const counts = [];
  for (const more of [{}, { handed_over: 1 }, { given_up: 1 }, { card_id: "c" }, { tracked: true }]) {
    const lines = [{ name: "Other item", quantity: 1, handed_over: 0, given_up: 0, tracked: false, ...more }];
    server.orders = [{ ...order("1", "PAID", "0.00"), waiting: false, lines }];
    const known = await open();
    await known.refresh();
    counts.push(known.readyCount);
  }
  assert.deepEqual(counts, [0, 1, 1, 1, 1]);
});

test("a question gets the present orders, and none while the server is away", async () => {
  const { server, open } = shop();
  const known = await open();
  await known.refresh();
  server.orders.push(order("2", "PAID", "0.00"));
  assert.equal((await known.readOrdersNow()).length, 2);
  server.isAway = true;
  assert.deepEqual([await known.readOrdersNow(), known.orders.orders.length], [undefined, 2]);
});

test("units are reserved for the orders that have yet to get them, and do not wait for all of them", async () => {
  const { server, open } = shop();
  const sixPack = { product_id: "pack", pack_of: "tea", pack_units: 6, quantity: 1 };
  const cases = [
    ["ready", {}],
    ["handed over", { handed_over: 1, given_up: 1 }],
    ["other goods", { product_id: "cup" }],
    ["waits for a cup", {}, { product_id: "cup", quantity: 2 }],
    ["has half a pack", sixPack, { product_id: "tea", quantity: 3 }],
    ["has no tea", {}, { product_id: "tea", quantity: 2 }],
  ];
  server.orders = cases.map(([id, line, lacking], index) => ({
    ...order(id, "PAID", "0.00"),
    created_at: `2026-03-0${index + 1}T10:00:00Z`,
    waiting: Boolean(lacking),
    lines: [{ product_id: "tea", quantity: 2, handed_over: 0, given_up: 0, ...line }],
  }));
  const readLacking = async ({ order_id }) => [cases.find(([id]) => id === order_id)[2]];
  const holders = await findHolders(await (await open()).readOrdersNow(), "tea", readLacking);
  assert.deepEqual(
    holders.map((one) => one.order_id),
    ["has half a pack", "waits for a cup", "ready"],
  );
});

test("signing out deletes the orders, also during a refresh", async () => {
  const { server, lists, open } = shop();
  const known = await open();
  await known.refresh();
  server.at += 60_000;
  await Promise.all([known.refresh(), known.forgetOrders()]);
  assert.deepEqual([known.orders, lists.rows.has("orders")], [undefined, false]);
});

test("a large stock is read in portions, and again only after five minutes", async () => {
  const { server, open } = shop(7);
  const known = await open();
  const reads = [];
  for (const pause of [0, 30_000, 30_000, 240_000]) {
    server.at += pause;
    await known.refresh();
    reads.push(server.reads);
  }
  assert.deepEqual(reads, [5, 7, 7, 12]);
  assert.equal((await known.readStock("p6")).at, 1_030_000);
});
