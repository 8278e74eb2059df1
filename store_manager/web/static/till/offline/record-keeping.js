// Connects the till's records to the API and to the disk.

import { listErased } from "../../shared/erasures.js";
import { call, hooks, serverNow } from "../../ui/api.js";
import { may, shop } from "../../ui/session.js";
import { ownStoreId } from "../../ui/store-id.js";
import { Records } from "./records.js";
import { Database } from "./storage.js";

/** Waiting sales are sent after this read, so it must not take long. */
const CHECK_TIMEOUT_MS = 4000;

/** Return those of at most 100 customers whom the store has erased. @param {string[]} user_ids */
export const findErased = async (user_ids) =>
  (await call("POST", "/restore/erasure-checks", { body: { user_ids }, quiet: true, timeoutMs: CHECK_TIMEOUT_MS }))
    .erased;

/**
 * Keep the records of all later calls. Return the function that uploads them if the store was restored.
 * It never throws, because the next call tries again.
 * @param {string} name Of the database. @param {(error: unknown) => void} onDiskFailure
 * @returns {(findTill: () => string | undefined) => Promise<void>}
 */
export function keepRecords(name, onDiskFailure) {
  const store = {
    get id() {
      return ownStoreId();
    },
    doubtsClock: false,
    async findRestore() {
      const state = await call("GET", "/restore", { quiet: true, timeoutMs: CHECK_TIMEOUT_MS });
      this.doubtsClock = state.clock_doubtful;
      return state.restored_at;
    },
    listErasedHere: listErased,
    findErased,
    /** @param {string[]} records @param {string} [till] */
    upload: (records, till) => call("POST", "/restore/uploads", { body: { records, till }, quiet: true }),
  };
  const records = new Records(new Database(name, ["records"]).table("records"), store, serverNow, () => Date.now());
  hooks.keepRecords = async (texts, customerId) => {
    if (!customerId || may("check_erasures")) {
      await records.keep(texts, customerId).catch(onDiskFailure);
    }
  };
  return async (findTill) => {
    if (shop() && may("upload_till_records")) {
      // A tab of an iPad's Safari can't know what the installed app has sold, so it never reports its till as complete.
      await records.sync("standalone" in navigator && !navigator.standalone ? undefined : findTill()).catch(() => {});
    }
  };
}
