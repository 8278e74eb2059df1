import assert from "node:assert/strict";
import { test } from "node:test";
import { sendFirstUnits } from "../../store_manager/web/static/office/products/first-units.js";
import { Refused, Unanswered } from "../../store_manager/web/static/ui/api.js";

const BOUGHT = {
  units: [{ product_id: "p1", quantity: 12 }],
  isBought: true,
  unit_cost: "4.00",
  location: "north",
  note: "Kettle #1",
  key: "k",
};

/** Answer each request with this body, and return the requests as they come. */
function respond(answer) {
  const requests = [];
  globalThis.fetch = async (address, { method, headers, body }) => {
    requests.push([
      method,
      address.replace(/.*(?=\/(stocks|batches))/, ""),
      headers["Idempotency-Key"],
      JSON.parse(body),
    ]);
    return new Response(JSON.stringify(answer));
  };
  return requests;
}

test("a role without batches books by single calls, and a repeated delivery keeps its key", async () => {
  const requests = respond({});
  for (const booking of [BOUGHT, BOUGHT, { ...BOUGHT, isBought: false }]) {
    await sendFirstUnits(booking, () => false);
  }
  const body = { delta: 12, reason: "RECEIVED", unit_cost: "4.00" };
  const delivery = ["POST", "/stocks/p1/adjustments?location=north", "p1", body];
  assert.deepEqual(requests, [delivery, delivery, ["PUT", "/stocks/p1?location=north", undefined, { quantity: 12 }]]);
});

test("a line that is unknown or refused does not pass as booked", async () => {
  const send = () => sendFirstUnits(BOUGHT, () => true);
  respond({ lines: [{ outcome: "changed" }, { outcome: "unknown", problem: { status: 503 } }] });
  await assert.rejects(send(), Unanswered);
  respond({ lines: [{ outcome: "changed" }, { outcome: "refused", problem: { status: 409, code: "STOCK_FULL" } }] });
  await assert.rejects(send(), Refused);
});
