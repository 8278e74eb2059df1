import assert from "node:assert/strict";
import { test } from "node:test";
import { toDecimal } from "../../store_manager/web/static/shared/amounts.js";
import {
  correctedEntries,
  excessDepositRefunds,
  refundFor,
  splitByMethod,
} from "../../store_manager/web/static/shared/orders/refunds.js";

test("any sequence of returns ends at exactly what was paid", () => {
  for (const prices_include_tax of [false, true]) {
    for (const steps of [[1, 1, 1, 1, 1, 1, 1], [3, 4], [6, 1], [7]]) {
      const taxes = [{ amount: "0.45" }, { amount: "0.90" }];
      const line = {
        product_id: "a",
        quantity: 7,
        returned: 0,
        given_up: 0,
        payable: "10.34",
        refunded: "0.00",
        taxes,
      };
      let refunded = 0n;
      for (const quantity of steps) {
        refunded += refundFor({ prices_include_tax, returns: [], flags: [] }, [{ line, quantity }], 2);
        Object.assign(line, { returned: line.returned + quantity, refunded: toDecimal(refunded, 2) });
      }
      assert.equal(refunded, 1034n);
    }
  }
});

test("a return gets only what a refund without units has left", () => {
  const line = {
    product_id: "a",
    quantity: 1,
    returned: 0,
    given_up: 0,
    payable: "10.00",
    refunded: "2.00",
    taxes: [],
  };
  assert.equal(refundFor({ returns: [], flags: [] }, [{ line, quantity: 1 }], 2), 800n);
});

test("a refund goes to the newest payment first, by its corrected method", () => {
  const entries = [
    { number: 1, kind: "PAYMENT", method: "CASH", amount: "20.00" },
    { number: 2, kind: "PAYMENT", method: "CASH", amount: "10.00" },
    { number: 3, kind: "CORRECTION", method: "CASH", amount: "-10.00", payment: 2 },
    { number: 4, kind: "CORRECTION", method: "CARD", amount: "10.00", payment: 2 },
    { number: 5, kind: "REFUND", method: "CARD", amount: "4.00", payment: 2 },
  ];
  assert.deepEqual(Object.fromEntries(splitByMethod({ entries, flags: [] }, 900n, 2)), { CARD: 600n, CASH: 300n });
  assert.deepEqual(Object.fromEntries(splitByMethod({ entries, flags: [] }, 900n, 2, 500n)), {
    CARD: 100n,
    CASH: 800n,
  });
});

test("the refund of an excess deposit is not paid out again, and its payment of 0 has no method to correct", () => {
  const entries = [
    ["PAYMENT", "CARD", "50.00"],
    ["PAYMENT", "CASH", "50.00"],
    ["REFUND", "CASH", "40.00", 2],
    ["PAYMENT", null, "0.00"],
    ["REFUND", "CASH", "1.00", 2],
  ].map(([kind, method, amount, payment], index) => ({ number: index + 1, kind, method, amount, payment }));
  const order = { entries, flags: [], received_at: null };
  const numbers = (some) => some.map(({ number }) => number);
  assert.deepEqual(numbers(excessDepositRefunds(order)), [3]);
  assert.deepEqual(numbers(correctedEntries(order)), [1, 2, 3, 5]);
  assert.deepEqual(Object.fromEntries(splitByMethod(order, 5900n, 2)), { CASH: 900n, CARD: 5000n });
});
