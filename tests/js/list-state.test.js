import assert from "node:assert/strict";
import { test } from "node:test";
import { readPeriod } from "../../store_manager/web/static/shared/orders/period.js";
import { sortField } from "../../store_manager/web/static/ui/list/sorting.js";
import { clearingOf, readValues, wordsOf, writeValues } from "../../store_manager/web/static/ui/list/state.js";
import { parseRoute } from "../../store_manager/web/static/ui/routes.js";

const FIELDS = { search: "", status: ["OPEN", "CLOSED", ""], sort: sortField("name", ["name", "price"]) };
const read = (query) => readValues(FIELDS, new URLSearchParams(query));
const write = (query, changes) => String(writeValues(FIELDS, new URLSearchParams(query), changes));

test("a missing or unknown value gives the default, and an empty one may be a choice", () => {
  assert.deepEqual(read("status=LOST&sort=--price"), { search: "", status: "OPEN", sort: "name" });
  assert.deepEqual(read("status=&sort=-price"), { search: "", status: "", sort: "-price" });
  assert.equal(read(`search=${"x".repeat(500)}`).search.length, 100);
});

test("the address leaves out defaults and unknown values, and keeps the parameters of others", () => {
  assert.equal(write("id=7&status=CLOSED&sort=colour", { status: "OPEN", search: "tea" }), "id=7&search=tea");
  assert.equal(write("", { status: "" }), "status=");
});

test("any search comes back from the address as it was typed", () => {
  const pieces = [..." +&=?#%/é茶\n", "%20", "🫖", "a"];
  let seed = 1;
  const pick = () => {
    seed = (seed * 48271) % 2147483647;
    return pieces[seed % pieces.length];
  };
  for (let round = 0; round < 200; round++) {
    const search = Array.from({ length: round % 12 }, pick).join("");
    const { parts, query } = parseRoute(`#/products?${write("", { search })}`);
    assert.deepEqual([parts, readValues(FIELDS, query).search], [["products"], search]);
  }
});

test("clearing the filters keeps the order", () => {
  assert.deepEqual(clearingOf(FIELDS, read("search=tea&status=&sort=-price")), { search: "", status: "OPEN" });
  assert.deepEqual(clearingOf(FIELDS, read("sort=-price")), {});
});

test("a search without a letter or a digit is none", () => {
  assert.deepEqual([" + ", " +1 ", "é "].map(wordsOf), ["", "+1", "é"]);
});

test("a period is a preset or two days that exist", () => {
  assert.deepEqual(readPeriod("2028-02-29..2028-03-01", ""), { name: "other", from: "2028-02-29", to: "2028-03-01" });
  assert.equal(readPeriod("yesterday", "today").name, "yesterday");
  for (const text of ["2027-02-29..2027-03-01", "2027-01-01", "2027-01-01..", "0002-01-01..2027-01-01", "toString"]) {
    assert.equal(readPeriod(text, "today").name, "today");
    assert.equal(readPeriod(text, ""), null);
  }
});
