import assert from "node:assert/strict";
import { test } from "node:test";
import { listSwapped } from "../../store_manager/web/static/shared/orders/swaps.js";
import { numberOfSlip } from "../../store_manager/web/static/till/offline/slip-numbers.js";
import { dropSwap, planSwap, runSwap } from "../../store_manager/web/static/till/orders/swap-steps.js";
import { call, Unanswered } from "../../store_manager/web/static/ui/api.js";

const DETAILS = { user_id: "zoe", note: "Ring twice", pickup_at: "2031-05-06T14:00:00Z", reference: "WEB-7" };
const ADDRESS = { name: "Zoé Roy", street: "8, rue Neuve", city: "Lyon" };
const CREDIT = [{ method: "STORE_CREDIT", amount: "11.50" }];

const problem = (status, code) => new Response(JSON.stringify({ code, detail: code }), { status });
const json = (body) => new Response(JSON.stringify(body), { headers: { ETag: `"${body.version}"` } });

/** Knows keys, versions and statuses. `tests/integration/orders/test_swaps.py` has the real amounts. */
class Store {
  old = {
    order_id: "old",
    number: "0LD0-0000",
    status: "PAID",
    version: 3,
    entries: [],
    has_address: true,
    ...DETAILS,
  };
  new;
  invoices = [];
  /** Runs before each request. A response that it returns replaces the store's. */
  before = () => undefined;
  losesResponse = () => false;
  #responses = new Map();

  constructor({ total = "11.50", credits = CREDIT } = {}) {
    Object.assign(this, { total, credits });
    this.old.entries.push({ number: 1, kind: "PAYMENT", method: "CARD", amount: "11.50", at: "then" });
    globalThis.fetch = async (address, { method, headers, body }) => {
      const request = `${method} ${address.slice(address.search(/\/(orders|users|invoices)/)).split("?")[0]}`;
      const response = this.before(request) ?? this.#respond(request, headers, body && JSON.parse(body));
      return this.losesResponse(request) ? Promise.reject(new TypeError("Failed to fetch")) : response;
    };
  }

  #respond(request, { "Idempotency-Key": key, "If-Match": version }, body) {
    const order = request.includes("/old") ? this.old : this.new;
    if (this.#responses.has(key)) {
      return json(order);
    }
    if (version && version !== `"${order.version}"`) {
      return problem(412, "VERSION_STALE");
    }
    const response = this.#carryOut(request, key, body) ?? json(order ?? this.new);
    if (key && response.ok) {
      this.#responses.set(key, true);
    }
    return response;
  }

  #carryOut(request, key, body) {
    switch (request) {
      case "GET /orders":
        return json({ orders: this.new ? [this.new] : [] });
      case "GET /users/zoe":
        return json({ user_id: "zoe" });
      case "GET /orders/old/address":
        return json(ADDRESS);
      case "GET /invoices":
        return json({ invoices: this.invoices });
      case "POST /orders/old/invoices":
        this.invoices[1] ??= { kind: "CREDIT_NOTE", number: "C1", entry: body.entry };
        return json(this.invoices[1]);
      case "POST /orders": {
        assert.equal(this.new, undefined);
        const head = { order_id: "new", number: numberOfSlip("/orders", key), status: "CONFIRMED", version: 2 };
        this.new = { ...body, ...head, total: this.total, due: this.total, entries: [] };
        return undefined;
      }
      case "POST /orders/old/cancellations": {
        const refund = { kind: "REFUND", reference: `Swap to ${this.new.number}` };
        const refunds = this.credits.map((credit) => ({ ...refund, ...credit }));
        return this.#ifUnpaid(() => this.change(this.old, "CANCELLED", refunds));
      }
      case "POST /orders/new/payment": {
        const paid = this.new.entries.reduce((sum, one) => sum + Number(one.amount), Number(body.amount ?? 0));
        const payment = { kind: "PAYMENT", method: "STORE_CREDIT", amount: "0.00", ...body };
        return this.#ifUnpaid(() => this.change(this.new, paid < Number(this.total) ? "CONFIRMED" : "PAID", [payment]));
      }
      case "DELETE /orders/new":
        return this.change(this.new, "CANCELLED");
      default:
        return undefined;
    }
  }

  #ifUnpaid(change) {
    return this.new.status === "CONFIRMED" ? change() : problem(409, "ORDER_STATE_CONFLICT");
  }

  change(order, status, entries = []) {
    for (const entry of entries) {
      order.entries.push({ number: order.entries.length + 1, rounding: "0.00", at: `${order.version}`, ...entry });
    }
    const due = order.entries.reduce((left, { amount }) => left - Number(amount ?? 0), Number(order.total));
    Object.assign(order, { status, due: due.toFixed(2), version: order.version + 1 });
  }

  /** Let something happen before each such request. */
  on(wanted, happen) {
    this.before = (request) => (request === wanted ? happen() : undefined);
  }

  get statuses() {
    return [this.old.status, this.new?.status];
  }

  get payments() {
    return this.new.entries.map(({ method, amount }) => [method, amount]);
  }
}

/** Return a swap as the disk gives it back. */
async function plan() {
  const order = await call("GET", "/orders/{order_id}", { path: { order_id: "old" } });
  const wish = { goods: { items: [] }, cancellation: { items: [] }, till: "front", places: 2, summary: [] };
  return JSON.parse(JSON.stringify(planSwap(order, wish)));
}

async function interruptAfter(store, wanted) {
  const swap = await plan();
  store.losesResponse = (request) => request === wanted;
  await assert.rejects(runSwap(swap), Unanswered);
  store.losesResponse = () => false;
  return swap;
}

test("the new order takes over the details and the address, and the till's disk has neither", async () => {
  const store = new Store();
  const swap = await plan();
  const { newOrder, oldOrder, unspent, creditNote } = await runSwap(swap);
  assert.deepEqual(newOrder, { ...newOrder, ...DETAILS, address: ADDRESS, status: "PAID" });
  assert.deepEqual([unspent, creditNote, newOrder.entries[0].store_credit], [[], null, "zoe"]);
  assert.deepEqual([listSwapped(oldOrder).to, listSwapped(newOrder).from], [[store.new.number], [store.old.number]]);
  assert.doesNotMatch(JSON.stringify(swap), /zoe|Ring|Neuve/);
});

test("a swap is recorded once, whichever request or response is lost", async () => {
  for (const isResponse of [false, true]) {
    for (let lost = 1, isInterrupted = true; isInterrupted; lost++) {
      const credits = [{ method: "STORE_POINTS", amount: "1.00" }, ...CREDIT, { ...CREDIT[0], amount: "0.50" }];
      const store = new Store({ total: "13.00", credits });
      store.invoices.push({ kind: "INVOICE", number: "I1" });
      const swap = await plan();
      let count = 0;
      store.losesResponse = () => isResponse && ++count === lost;
      store.before = () => (!isResponse && ++count === lost ? problem(503, "DATABASE_UNAVAILABLE") : undefined);
      const first = await runSwap(swap).catch((error) => assert.ok(error instanceof Unanswered));
      isInterrupted = !first;
      const { refunds, unspent, creditNote } = first ?? (await runSwap(swap));
      assert.deepEqual(store.statuses, ["CANCELLED", "PAID"]);
      assert.deepEqual(store.payments, [
        ["STORE_POINTS", "1.00"],
        ["STORE_CREDIT", "12.00"],
      ]);
      assert.deepEqual([refunds.length, unspent, creditNote.entry], [3, [], 2]);
    }
  }
});

test("a refused approval leaves the old order, and cancels the new one", async () => {
  const store = new Store();
  store.on("POST /orders/old/cancellations", () => problem(403, "OPERATION_NOT_ALLOWED"));
  const { cause, leftOver } = await runSwap(await plan());
  assert.deepEqual([cause.code, leftOver, store.statuses], ["OPERATION_NOT_ALLOWED", null, ["PAID", "CANCELLED"]]);
});

test("a cancellation whose response was lost needs no second approval, and can't be dropped", async () => {
  for (const resume of [runSwap, dropSwap]) {
    const store = new Store();
    const swap = await interruptAfter(store, "POST /orders/old/cancellations");
    store.on("POST /orders/old/cancellations", () => problem(403, "OPERATION_NOT_ALLOWED"));
    assert.deepEqual([(await resume(swap)).isSwapped, store.statuses], [true, ["CANCELLED", "PAID"]]);
  }
});

test("a swap for free goods can't be dropped after its cancellation either", async () => {
  const store = new Store({ total: "0.00", credits: [{ method: "CARD", amount: "11.50", reference: null }] });
  const { refunds } = await dropSwap(await interruptAfter(store, "POST /orders/old/cancellations"));
  assert.deepEqual([refunds.map(({ method }) => method), store.statuses], [["CARD"], ["CANCELLED", "PAID"]]);
});

test("dropping a swap cancels a new order whose response was lost, unless somebody has paid on it", async () => {
  for (const deposits of [[], [{ kind: "PAYMENT", method: "CASH", amount: "5.00" }]]) {
    const store = new Store();
    const swap = await interruptAfter(store, "POST /orders");
    store.change(store.new, "CONFIRMED", deposits);
    const { leftOver } = await dropSwap(swap);
    const expected = deposits.length > 0 ? ["new", "PAID", "CONFIRMED"] : [undefined, "PAID", "CANCELLED"];
    assert.deepEqual([leftOver?.order_id, ...store.statuses], expected);
  }
});

test("nothing is swapped if a colleague hands the old goods over first", async () => {
  const early = new Store();
  const swap = await plan();
  early.change(early.old, "FULFILLED");
  assert.deepEqual([(await runSwap(swap)).cause, early.statuses], ["changed", ["FULFILLED", undefined]]);

  const late = new Store();
  late.on("POST /orders/old/cancellations", () => late.change(late.old, "FULFILLED"));
  assert.deepEqual([(await runSwap(await plan())).cause, late.statuses], ["changed", ["FULFILLED", "CANCELLED"]]);
});

test("the credit stays if a colleague cancels the new order before its payment", async () => {
  const store = new Store();
  store.on("POST /orders/new/payment", () => store.change(store.new, "CANCELLED"));
  const { unspent } = await runSwap(await plan());
  assert.deepEqual(unspent, [{ method: "STORE_CREDIT", units: 1150n }]);
});

test("the credit pays what a colleague's deposit has left due, once, and the rest stays", async () => {
  const store = new Store();
  const swap = await interruptAfter(store, "POST /orders/old/cancellations");
  store.change(store.new, "CONFIRMED", [{ kind: "PAYMENT", method: "CASH", amount: "5.00" }]);
  await runSwap(swap);
  assert.deepEqual((await runSwap(swap)).unspent, [{ method: "STORE_CREDIT", units: 500n }]);
  assert.deepEqual([store.new.status, store.payments.slice(1)], ["PAID", [["STORE_CREDIT", "6.50"]]]);
});

test("a repeat spends no second credit on an order that costs more", async () => {
  const store = new Store({ total: "15.00" });
  await runSwap(await interruptAfter(store, "POST /orders/new/payment"));
  assert.deepEqual(store.payments, [["STORE_CREDIT", "11.50"]]);
});

test("a delivery whose address was lost is not swapped for a pick-up", async () => {
  const store = new Store();
  store.on("GET /orders/old/address", () => problem(404, "NOT_FOUND"));
  assert.deepEqual([(await runSwap(await plan())).cause, store.statuses], ["lacks_address", ["PAID", undefined]]);
});

test("an ended session leaves the swap unfinished", async () => {
  const store = new Store();
  store.on("POST /orders/new/payment", () => problem(401, "ACCESS_KEY_NEEDED"));
  await assert.rejects(runSwap(await plan()), { code: "ACCESS_KEY_NEEDED" });
});

test("a credit note that the store refuses is reported, and a cancelled invoice needs none", async () => {
  const store = new Store();
  store.invoices.push({ kind: "INVOICE", number: "I1" });
  store.on("POST /orders/old/invoices", () => problem(403, "OPERATION_NOT_ALLOWED"));
  const swap = await plan();
  assert.equal((await runSwap(swap)).creditNote, "missing");
  store.invoices.push({ kind: "CREDIT_NOTE", number: "C1", is_cancellation: true, corrects: "I1" });
  assert.equal((await runSwap(swap)).creditNote, null);
});
