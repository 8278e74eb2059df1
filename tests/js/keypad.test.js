import assert from "node:assert/strict";
import { test } from "node:test";
import { Keystrokes } from "../../store_manager/web/static/shared/keystrokes.js";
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

test("a scan is told from what the keypad has entered before it, however slowly it arrives", () => {
  const keys = new Keystrokes();
  for (const [index, [value, key]] of [
    ["", "9"],
    ["1,5", "4"],
    ["1,54", "0"],
    ["1,540", "7"],
  ].entries()) {
    keys.note({ key, code: `Digit${key}`, shiftKey: false, timeStamp: 1000 * index, target: { value } });
  }
  assert.equal(keys.endOf("1,5407"), "407");
  assert.equal(keys.endOf("12"), "");
});
