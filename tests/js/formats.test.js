import assert from "node:assert/strict";
import { test } from "node:test";
import {
  fromShopClock,
  parseDecimal,
  parseMoney,
  parsePercent,
  parseWhole,
  shopClock,
} from "../../store_manager/web/static/ui/formats.js";

test("an amount is read however people write it", () => {
  for (const typed of ["1234.5", "1234,50", " 1 234,5 ", "1\u202f234,50 $", "$1,234.50", "1.234,50 €", "1'234.50"]) {
    assert.equal(parseMoney(typed), "1234.50", typed);
  }
  assert.deepEqual(
    [",5", "5.", "007", "-0", "−2", "-$5.00"].map((typed) => parseMoney(typed)),
    ["0.50", "5.00", "7.00", "0.00", "-2.00", "-5.00"],
  );
});

test("a percentage is read with or without its sign", () => {
  assert.deepEqual(
    ["12,5 %", "12.5%", "12,5\u202f% ", "12.5", "%", "1%2", "5 $"].map((typed) => parsePercent(typed, 2)),
    ["12.50", "12.50", "12.50", "12.50", null, null, null],
  );
});

test("what is no amount, or could be two amounts, is refused", () => {
  for (const typed of [
    "",
    ".",
    "-",
    "abc",
    "1e3",
    "4.505",
    "1,000",
    "1.000",
    "1,2,3",
    "4 50",
    "1,23.45",
    "--1",
    "4$50",
  ]) {
    assert.equal(parseMoney(typed), null, typed);
  }
  assert.deepEqual(["1.5", "1,000", "9".repeat(20)].map(parseWhole), [null, null, null]);
});

test("every amount that a locale writes is read back exactly", () => {
  const formats = ["en-CA", "fr-CA", "fr-FR", "de-DE", "de-CH"].map(
    (tag) => new Intl.NumberFormat(tag, { minimumFractionDigits: 2 }),
  );
  for (let seed = 1, step = 0; step < 2000; step++) {
    seed = (seed * 48271) % 2147483647;
    const amount = `${Math.floor(seed / 10 ** (step % 10))}.${String(seed % 100).padStart(2, "0")}`;
    for (const format of formats) {
      assert.equal(parseDecimal(format.format(amount), 2), amount);
    }
  }
});

test("the shop's clock is converted both ways, also on the day on which it is put forward", () => {
  for (const [clock, moment] of [
    ["2026-03-08T01:30", "2026-03-08T06:30:00.000Z"],
    ["2026-03-08T03:30", "2026-03-08T07:30:00.000Z"],
    ["2026-12-25T00:00", "2026-12-25T05:00:00.000Z"],
  ]) {
    assert.equal(fromShopClock(clock, "America/Toronto"), moment);
    assert.equal(shopClock(moment, "America/Toronto"), clock);
  }
});
