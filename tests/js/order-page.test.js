import assert from "node:assert/strict";
import { test } from "node:test";
import { wishOf } from "../../store_manager/web/static/session/approval-wish.js";

test("an approval names what the clerk does, and not the right that it takes", () => {
  const order = "/orders/5b1f0c1e-8a54-4c3b-9d0e-2f6a7b8c9d01";
  const wishes = [
    wishOf("batch_prices", { method: "PUT", path: `${order}/customer` }),
    wishOf("return_items", { method: "PATCH", path: order }),
    wishOf("batch_prices", { method: "PUT", path: `${order}/items` }),
  ];
  assert.deepEqual(wishes, ["approve_pass_on_prices", "approve_overwrite_note", "approve_batch_prices"]);
});
