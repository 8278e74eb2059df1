import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { add, EMPTY, isPlain } from "../../store_manager/web/static/till/basket/basket.js";
import { Connection } from "../../store_manager/web/static/till/offline/connection.js";
import { numberOfSlip } from "../../store_manager/web/static/till/offline/slip-numbers.js";
import { Unanswered } from "../../store_manager/web/static/ui/api.js";

const TEA = { product_id: "tea", sku: "TEA", name: "Tea", price: "4.00" };

test("a slip's number is the first 40 bits of the id that follows from its key, at any length of the key", () => {
  const namespace = Buffer.from("5d9a1c9e7f0b4c399a530f3f7a6f6f11", "hex");
  for (let length = 1; length < 140; length++) {
    const key = "k".repeat(length);
    const bits = createHash("sha1").update(namespace).update(`POST /sales\n${key}`).digest().readUIntBE(0, 5);
    const digits = [...numberOfSlip("/sales", key).replace(/^(.{4})-(.{4})$/, "$1$2")];
    const read = digits.reduce((value, digit) => value * 32 + "0123456789ABCDEFGHJKMNPQRSTVWXYZ".indexOf(digit), 0);
    assert.deepEqual([digits.length, read], [8, bits]);
  }
});

test("a locked till keeps only a basket of goods at catalogue prices", () => {
  const basket = add(EMPTY, { product: TEA }, new Date());
  assert.ok(isPlain(basket));
  for (const more of [
    { discounts: [{ percent: "5", reason: "Friend" }] },
    { codes: ["SUMMER"] },
    { cards: [{ code: "C", amount: "5.00" }] },
    { customer: { user_id: "u", name: "Zoé" } },
    { note: "For Zoé" },
    { pickupAt: "2030-01-01" },
    { order: {} },
    add(basket, { product: { ...TEA, product_id: "repair", open_price: true }, price: "1.00" }, new Date()),
  ]) {
    assert.ok(!isPlain({ ...basket, ...more }), JSON.stringify(more));
  }
});

test("a request from before the server's return does not take the till offline when it times out", async () => {
  const connection = new Connection(() => {});
  const lose = () => connection.attempt(Promise.reject(new Unanswered()));
  const earlier = lose();
  connection.noteReturn();
  await earlier;
  assert.ok(connection.isOnline);
  await lose();
  assert.ok(!connection.isOnline);
});
