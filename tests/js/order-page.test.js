import assert from "node:assert/strict";
import { test } from "node:test";
import { wishOf } from "../../store_manager/web/static/session/approval-wish.js";

test("an approval names what the clerk does, and not the right that it takes", () => {
  const wishes = [
    wishOf("batch_prices", { method: "PUT", path: "/orders/{order_id}/customer" }),
    wishOf("return_items", { method: "PATCH", path: "/orders/{order_id}" }),
    wishOf("batch_prices", { method: "PUT", path: "/orders/{order_id}/items" }),
  ];
  assert.deepEqual(wishes, ["approve_pass_on_prices", "approve_overwrite_note", "approve_batch_prices"]);
});
