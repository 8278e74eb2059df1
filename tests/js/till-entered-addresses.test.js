import assert from "node:assert/strict";
import { test } from "node:test";
import { enteredAddresses } from "../../store_manager/web/static/till/entered-addresses.js";

const basket = (id, user_id) => ({ id, customer: user_id ? { user_id } : null });

test("a parked basket keeps its address while another gets one", () => {
  enteredAddresses.set(basket("parked"), { city: "Lyon" });
  enteredAddresses.set(basket("next"), { city: "Bron" });
  enteredAddresses.set(basket("next"), undefined);
  assert.deepEqual(enteredAddresses.find(basket("parked")), { city: "Lyon" });
  assert.equal(enteredAddresses.find(basket("next")), undefined);
});

test("an address goes to the first customer who is chosen, and to no other", () => {
  enteredAddresses.set(basket("one"), { city: "Lyon" });
  const cities = ["ann", null, "bob", "ann"].map((userId) => enteredAddresses.find(basket("one", userId))?.city);
  assert.deepEqual(cities, ["Lyon", undefined, undefined, "Lyon"]);
});
