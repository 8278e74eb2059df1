import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addUnits,
  amountOf,
  lastPrices,
  stageOf,
  withTerms,
} from "../../store_manager/web/static/office/consignments/lines.js";
import { Tally } from "../../store_manager/web/static/office/goods/tally.js";
import { Refused, Unanswered } from "../../store_manager/web/static/ui/api.js";

const tea = { product_id: "t", supplier: "Thés  du monde", pack_size: 12, purchase_cost: "2.035", cost: "2.50" };

test("a cost that was corrected is not the last price", () => {
  const step = (action, quantity, unit_cost) => ({
    action,
    made_at: "2026-01-01",
    items: [{ product_id: "t", quantity, unit_cost, free: null }],
  });
  const steps = [step("ARRIVAL", 5, "4.00"), step("ARRIVAL", 5, "400.00"), step("CORRECTION", 5, null)];
  assert.equal(lastPrices([{ steps, items: [{ product_id: "t", arrived: 5, returned: 0 }] }]).get("t"), "4.00");
});

test("a product's pack size and purchase cost hold only for its own supplier", () => {
  const terms = ["THES DU MONDE", "Acme"].map((name) => withTerms({ product: tea, quantity: "24" }, [name]));
  assert.deepEqual(
    terms.map(({ packs, packSize, cost }) => [packs, packSize, cost]),
    [
      ["2", "12", "2.035"],
      ["", "", "2.50"],
    ],
  );
});

test("a line's amount is exact, and is rounded once", () => {
  assert.equal(amountOf({ product: tea, quantity: "1", cost: "1,005" }, 2), 101n);
  assert.equal(amountOf({ product: { unit: "g", price_per: 1000 }, quantity: "1,5", cost: "21.4999" }, 2), 3225n);
  assert.equal(amountOf({ product: tea, quantity: "1", cost: "-1" }, 2), null);
});

test("a scan adds to its line, but leaves a mistyped quantity to be corrected", () => {
  const after = (quantity) => addUnits([{ product: tea, quantity }], tea, () => 12).map((line) => line.quantity);
  assert.deepEqual([after("3"), after("3x")], [["15"], ["3x"]]);
});

test("a closed document says how it ended", () => {
  const closed = (line, ...actions) =>
    stageOf({
      status: "CLOSED",
      items: [{ quantity: 2, free: 0, ...line }],
      steps: actions.map((action) => ({ action })),
    });
  assert.equal(closed({ arrived: 0 }, "CLOSING"), "given_up");
  assert.equal(closed({ arrived: 1 }, "DISPATCH", "ARRIVAL", "CLOSING"), "short");
  assert.equal(closed({ arrived: 1, lost: 0 }, "DISPATCH", "ARRIVAL"), "arrived");
  assert.equal(closed({ arrived: 2, lost: 0 }, "DISPATCH", "RECALL"), "recalled");
});

test("a step without a response is sent again as it was, also after a sign-in was refused", async () => {
  const stored = new Map();
  const storage = {
    getItem: (key) => stored.get(key),
    setItem: stored.set.bind(stored),
    removeItem: stored.delete.bind(stored),
  };
  const sent = [];
  for (const [request, error] of [
    ["first", new Unanswered()],
    ["second", new Refused(401, {})],
    ["third", null],
  ]) {
    const send = async (...call) => sent.push(call) && error && Promise.reject(error);
    await new Tally("receive", storage).bookAtOnce(request, send).catch((thrown) => assert.equal(thrown, error));
  }
  assert.deepEqual(sent, Array(3).fill(["first", sent[0][1]]));
  assert.equal(stored.size, 0);
});
