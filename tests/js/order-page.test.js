import assert from "node:assert/strict";
import { test } from "node:test";
import { wishOf } from "../../store_manager/web/static/session/approval-wish.js";
import { traceMethods } from "../../store_manager/web/static/shared/orders/swaps.js";

test("the customer's own methods are found through two swaps", async () => {
  const paid = (method, reference) => ({ kind: "PAYMENT", amount: "5.00", method, reference });
  const from = (number) => paid("STORE_CREDIT", `Swap from ${number}`);
  const orders = [
    { number: "A", entries: [paid("CARD"), paid("STORE_POINTS")] },
    { number: "B", entries: [from("A")] },
    { number: "C", entries: [from("B"), paid("CASH")] },
    { number: "D", entries: [from("B"), from("LOST")] },
  ];
  const find = async (number) => orders.find((one) => one.number === number);
  const traced = await Promise.all(orders.map((order) => traceMethods(order, find)));
  assert.deepEqual(traced, [[], ["CARD"], ["CASH", "CARD"], ["STORE_CREDIT", "CARD"]]);
});

test("an approval names what the clerk does, and not the right that it takes", () => {
  const wishes = [
    wishOf("batch_prices", { method: "PUT", path: "/orders/{order_id}/customer" }),
    wishOf("return_items", { method: "PATCH", path: "/orders/{order_id}" }),
    wishOf("batch_prices", { method: "PUT", path: "/orders/{order_id}/items" }),
  ];
  assert.deepEqual(wishes, ["approve_pass_on_prices", "approve_overwrite_note", "approve_batch_prices"]);
});
