import assert from "node:assert/strict";
import { test } from "node:test";
import { KEPT_MS, Records } from "../../store_manager/web/static/till/offline/records.js";

function makeTill() {
  const disk = new Map();
  const state = {
    now: 0,
    errorMs: 0,
    restoredAt: null,
    uploads: [],
    failsAt: -1,
    isAway: false,
    erased: [],
    erasedHere: [],
  };
  const table = {
    all: async () => [...disk.values()],
    update: async (key, change) => {
      const value = change(disk.get(key));
      return value === undefined ? void disk.delete(key) : disk.set(key, value);
    },
  };
  const store = {
    findRestore: async () => (state.isAway ? Promise.reject(new Error("away")) : state.restoredAt),
    listErasedHere: () => state.erasedHere,
    findErased: async (ids) => ids.filter((id) => state.erased.includes(id)),
    upload: async (texts, till) => {
      if (state.failsAt-- === 0) {
        throw new Error("cut");
      }
      state.uploads.push([texts.length, till]);
    },
  };
  return {
    disk,
    state,
    store,
    records: new Records(
      table,
      store,
      () => state.now + state.errorMs,
      () => state.now,
    ),
  };
}

test("a record is kept for three days, and for as long as the store is away", async () => {
  const { disk, state, records } = makeTill();
  await records.keep(["old"]);
  state.now = 1;
  await records.keep(["new"]);
  Object.assign(state, { now: KEPT_MS + 1, isAway: true });
  await assert.rejects(records.sync("front"));
  assert.equal(disk.size, 2);
  state.isAway = false;
  await records.sync("front");
  assert.deepEqual([[...disk.keys()], state.uploads], [["new"], []]);
});

test("a wrong clock of the store deletes no record, also if the till shares that clock", async () => {
  const { disk, state, store, records } = makeTill();
  await records.keep(["sale"]);
  state.errorMs = 100 * KEPT_MS;
  await records.sync("front");
  Object.assign(state, { errorMs: 0, now: 2 * KEPT_MS });
  store.doubtsClock = true;
  await records.sync("front");
  assert.equal(disk.size, 1);
  store.doubtsClock = false;
  await records.sync("front");
  assert.equal(disk.size, 0);
});

test("a cut upload goes on, names the till last, and is repeated only for another restore", async () => {
  const { state, records } = makeTill();
  await records.keep(Array.from({ length: 150 }, (_, index) => `record ${index}`));
  Object.assign(state, { restoredAt: "first", failsAt: 1 });
  await assert.rejects(records.sync("front"));
  await records.sync("front");
  await records.sync("front");
  const whole = [
    [100, undefined],
    [50, "front"],
  ];
  assert.deepEqual(state.uploads, whole);
  Object.assign(state, { restoredAt: "second", now: 2 * KEPT_MS });
  await records.sync("front");
  assert.deepEqual(state.uploads, [...whole, ...whole]);
});

test("the record of a customer goes once the store or this device has erased them", async () => {
  const { disk, state, records } = makeTill();
  for (const name of ["Ada", "Bo", "Cy"]) {
    await records.keep([`record of ${name}`], name);
  }
  state.erased = ["Ada"];
  await records.sync("front");
  Object.assign(state, { erased: [], erasedHere: ["Bo"], restoredAt: "first" });
  await records.sync("front");
  assert.deepEqual([[...disk.keys()], state.uploads], [["record of Cy"], [[1, "front"]]]);
});

test("another store neither gets nor ages the records of the till's former store", async () => {
  const { disk, state, store, records } = makeTill();
  store.id = "former";
  await records.keep(["sale"]);
  store.id = "other";
  Object.assign(state, { now: KEPT_MS + 1, restoredAt: "first" });
  await records.sync("front");
  assert.deepEqual([disk.size, state.uploads], [1, [[0, "front"]]]);
});
