import assert from "node:assert/strict";
import { test } from "node:test";
import { afterKey } from "../../store_manager/web/static/ui/keypad.js";

const typed = (...keys) => keys.reduce(afterKey, "");

test("a PIN keeps its leading zeros", () => {
  assert.equal(typed(..."0047"), "0047");
});

test("a number has one decimal sign, and a zero before it", () => {
  assert.equal(typed(...".5.0"), "0.50");
  assert.equal(typed(..."1,,5"), "1,5");
  assert.equal(afterKey("1.5", ","), "1.5");
});

test("backspace takes one character away, and clear all", () => {
  assert.equal(typed(..."12.", "backspace", "5"), "125");
  assert.equal(typed("backspace"), "");
  assert.equal(typed(..."12", "clear", "3"), "3");
});
