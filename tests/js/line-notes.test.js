import assert from "node:assert/strict";
import { test } from "node:test";
import {
  changedNotes,
  findRepeatedNote,
  noteNames,
  splitByNote,
} from "../../store_manager/web/static/shared/orders/line-notes.js";

const bicycles = { line: 2, unit: null, note: "Blue" };
const split = (units, values) => splitByNote(units, values).map(({ quantity, note }) => [quantity, note]);

test("a handover keeps all its units, however many of them have a serial number", () => {
  const units = { line: bicycles, quantity: 3 };
  assert.deepEqual(split(units, {}), [[3, undefined]]);
  assert.deepEqual(split(units, { note_2_0: "A1", note_2_1: null, note_2_2: "A3" }), [
    [2, "A1"],
    [1, "A3"],
  ]);
});

test("the serial number of a piece that was taken off the handover is not sent", () => {
  assert.deepEqual(split({ line: bicycles, quantity: 1 }, { note_2_0: "A1", note_2_1: "A2" }), [[1, "A1"]]);
});

test("a number that was scanned twice is found, and empty fields repeat nothing", () => {
  const units = { line: bicycles, quantity: 3 };
  assert.equal(findRepeatedNote(units, { note_2_0: "A1", note_2_1: "A2", note_2_2: "A1" }), "note_2_2");
  assert.equal(findRepeatedNote(units, { note_2_0: null, note_2_1: null, note_2_2: "A1" }), undefined);
});

test("weighed goods and many pieces have one field", () => {
  assert.equal(noteNames({ line: { ...bicycles, unit: "g" }, quantity: 5 }).length, 1);
  assert.deepEqual(split({ line: bicycles, quantity: 11 }, { note_2_0: "Lot 7" }), [[11, "Lot 7"]]);
});

test("only the notes that were changed or emptied are sent", () => {
  const lines = [{ line: 0, note: null }, { line: 1, note: "Red" }, bicycles];
  const changed = changedNotes(lines, { note_0_0: "", note_1_0: null, note_2_0: "Blue" });
  assert.deepEqual(changed, [{ line: lines[1], note: null }]);
});
