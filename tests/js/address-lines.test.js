import assert from "node:assert/strict";
import { test } from "node:test";
import { listAddressLines, pickAddress } from "../../store_manager/web/static/shared/orders/address-lines.js";

test("an address takes only its own parts of a customer, and no empty text", () => {
  const customer = { name: "Zoé", email: "z@example.ca", street: "8, rue Neuve", city: "Laval", country: "" };
  const unknown = { postcode: null, province: null, country: null, phone: null };
  assert.deepEqual(pickAddress(customer), { name: "Zoé", street: "8, rue Neuve", city: "Laval", ...unknown });
});

test("only a foreign address names its country", () => {
  const home = { name: "Zoé", street: "8 Elm", city: "Laval", province: "QC", postcode: "H7A 1A1", country: "CA" };
  const abroad = { name: "Jo", street: "Torstraße 8", city: "Berlin", postcode: "10115", country: "DE", phone: "030" };
  assert.deepEqual(listAddressLines(home, "CA", "fr"), ["Zoé", "8 Elm", "Laval QC H7A 1A1"]);
  assert.deepEqual(listAddressLines(abroad, "CA", "fr"), ["Jo", "Torstraße 8", "10115 Berlin", "Allemagne", "030"]);
});
