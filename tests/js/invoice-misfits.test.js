import assert from "node:assert/strict";
import { test } from "node:test";

import { keepAfterRefusal } from "../../store_manager/web/static/office/invoices/misfits.js";

const SALES = ["a", "b", "c", "d"];

test("a full invoice and a change of tax leave the later sales for the next invoice", () => {
  assert.deepEqual(keepAfterRefusal(SALES, "c", "TOO_MANY_LINES"), ["a", "b"]);
  assert.deepEqual(keepAfterRefusal(SALES, "b", "OTHER_TAXES"), ["a"]);
});

test("another refusal, and that of the first sale, leave out only one", () => {
  assert.deepEqual(keepAfterRefusal(SALES, "b", "NOT_ON_ACCOUNT"), ["a", "c", "d"]);
  assert.deepEqual(keepAfterRefusal(SALES, "a", "OTHER_TAXES"), ["b", "c", "d"]);
});
