import assert from "node:assert/strict";
import { test } from "node:test";

import { rowsByCustomer } from "../../store_manager/web/static/office/products/buyer-rows.js";

test("a recall lists each customer once, with the latest day and all units", () => {
  const rows = rowsByCustomer([
    { user_id: "karim", at: "2027-01-03", quantity: 2 },
    { user_id: "mei", at: "2027-01-02", quantity: 1 },
    { user_id: "karim", at: "2026-12-20", quantity: 3 },
  ]);
  assert.deepEqual(
    rows.map(({ user_id, at, quantity, sales }) => `${user_id} ${at} ${quantity} in ${sales.length}`),
    ["karim 2027-01-03 5 in 2", "mei 2027-01-02 1 in 1"],
  );
});
