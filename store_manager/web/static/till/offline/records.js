// Keeps the store's sealed record of each booking made here, and uploads them after the store was restored.
//
// Invariant: a record is deleted only after the store has said that it was not restored, or has got the record.
// Only the record of a customer who was erased is deleted at once.
// A record is old only if the clocks of the store and of this device agree on that, and the store trusts its own.

/**
 * @typedef {{text: string, at: number, deviceAt?: number, storeId?: string, customerId?: string, uploadedFor?: string}} Kept
 *   `uploadedFor` is the time of a restore.
 * @typedef {object} Store
 * @property {string} [id]
 * @property {boolean} [doubtsClock] As of the last `findRestore`.
 * @property {() => Promise<string | null>} findRestore
 * @property {() => string[]} listErasedHere The customers who were erased on this device.
 * @property {(customerIds: string[]) => Promise<string[]>} findErased
 * @property {(records: string[], till?: string) => Promise<unknown>} upload
 */

export const KEPT_MS = 3 * 24 * 3600 * 1000;
const CLEANING_MS = 3600 * 1000;
const MAX_RECORDS = 100;
const MAX_CHARACTERS = 200_000;

/** A record begins with random characters. @param {string} text */
const keyOf = (text) => text.slice(0, 32);

export class Records {
  #table;
  #store;
  #now;
  #deviceNow;
  /** The restore and the till of the last complete upload. */
  #uploaded = "";
  #cleanedAt = Number.NEGATIVE_INFINITY;
  #running = Promise.resolve();

  /** @param {import("./storage.js").Table<Kept>} table @param {Store} store @param {() => number} now */
  constructor(table, store, now, deviceNow = now) {
    this.#table = table;
    this.#store = store;
    this.#now = now;
    this.#deviceNow = deviceNow;
  }

  /** @param {string[]} texts @param {string} [customerId] Whom they are about. */
  async keep(texts, customerId) {
    const about = { at: this.#now(), deviceAt: this.#deviceNow(), storeId: this.#store.id, customerId };
    await Promise.all(texts.map((text) => this.#table.update(keyOf(text), () => ({ text, ...about }))));
  }

  /** The records of a store that the till has left stay untouched, in case that store is restored. */
  async #listOwn() {
    return (await this.#table.all()).filter(({ storeId }) => !storeId || storeId === this.#store.id);
  }

  /**
   * Upload what a restored store has not got yet, then delete the old records. Throws what the store or the disk throws.
   * @param {string | undefined} till
   */
  sync(till) {
    const run = () => this.#sync(till);
    this.#running = this.#running.then(run, run);
    return this.#running;
  }

  /** @param {string | undefined} till */
  async #sync(till) {
    const customers = (await this.#listOwn()).filter(({ customerId }) => customerId);
    await this.#forget(customers, this.#store.listErasedHere());
    const restoredAt = await this.#store.findRestore();
    if (restoredAt && this.#uploaded !== `${restoredAt} ${till}`) {
      await this.#upload(restoredAt, till);
      this.#uploaded = `${restoredAt} ${till}`;
    }
    for (let start = 0; start < customers.length; start += MAX_RECORDS) {
      const ids = customers.slice(start, start + MAX_RECORDS).map(({ customerId = "" }) => customerId);
      await this.#forget(customers, await this.#store.findErased(ids));
    }
    if (!this.#store.doubtsClock && Math.abs(this.#now() - this.#cleanedAt) >= CLEANING_MS) {
      /** @param {Kept} kept */
      const isOld = ({ at, deviceAt = at }) => Math.min(this.#now() - at, this.#deviceNow() - deviceAt) > KEPT_MS;
      for (const { text } of (await this.#listOwn()).filter(isOld)) {
        await this.#table.update(keyOf(text), () => undefined);
      }
      this.#cleanedAt = this.#now();
    }
  }

  /** @param {Kept[]} customers @param {string[]} erasedIds */
  async #forget(customers, erasedIds) {
    for (const { text } of customers.filter(({ customerId = "" }) => erasedIds.includes(customerId))) {
      await this.#table.update(keyOf(text), () => undefined);
    }
  }

  /** @param {string} restoredAt @param {string | undefined} till */
  async #upload(restoredAt, till) {
    // The newest come first, so that the store knows the highest receipt number at once.
    const waiting = (await this.#listOwn())
      .filter(({ uploadedFor }) => uploadedFor !== restoredAt)
      .sort((one, other) => other.at - one.at);
    do {
      let characters = 0;
      const some = waiting.slice(0, MAX_RECORDS).filter(({ text }, index) => {
        characters += text.length;
        return index === 0 || characters <= MAX_CHARACTERS;
      });
      waiting.splice(0, some.length);
      const texts = some.map(({ text }) => text);
      await this.#store.upload(texts, waiting.length === 0 ? till : undefined);
      await Promise.all(
        texts.map((text) => this.#table.update(keyOf(text), (kept) => kept && { ...kept, uploadedFor: restoredAt })),
      );
    } while (waiting.length > 0);
  }
}
