import assert from "node:assert/strict";
import { test } from "node:test";
import { correctedEntries, excessDepositRefunds } from "../../store_manager/web/static/shared/orders/refunds.js";

test("the refund of an excess deposit is no return, and its payment of 0 has no method to correct", () => {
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
});
