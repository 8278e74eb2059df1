// Keeps the store's sealed record of each booking made here, and uploads them after the store was restored.
//
// Invariant: a record is deleted only after the store has said that it was not restored, or has got the record.

/**
 * @typedef {{text: string, at: number, uploadedFor?: string}} Kept `uploadedFor` is the time of a restore.
 * @typedef {object} Store
 * @property {() => Promise<string | null>} findRestore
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
  /** The restore and the till of the last complete upload. */
  #uploaded = "";
  #cleanedAt = Number.NEGATIVE_INFINITY;
  #running = Promise.resolve();

  /** @param {import("./storage.js").Table<Kept>} table @param {Store} store @param {() => number} now */
  constructor(table, store, now) {
    this.#table = table;
    this.#store = store;
    this.#now = now;
  }

  /** @param {string[]} texts */
  async keep(texts) {
    await Promise.all(texts.map((text) => this.#table.update(keyOf(text), () => ({ text, at: this.#now() }))));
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
    const restoredAt = await this.#store.findRestore();
    if (restoredAt && this.#uploaded !== `${restoredAt} ${till}`) {
      await this.#upload(restoredAt, till);
      this.#uploaded = `${restoredAt} ${till}`;
    }
    if (this.#now() - this.#cleanedAt >= CLEANING_MS) {
      for (const { text } of (await this.#table.all()).filter(({ at }) => this.#now() - at > KEPT_MS)) {
        await this.#table.update(keyOf(text), () => undefined);
      }
      this.#cleanedAt = this.#now();
    }
  }

  /** @param {string} restoredAt @param {string | undefined} till */
  async #upload(restoredAt, till) {
    // The newest come first, so that the store knows the highest receipt number at once.
    const waiting = (await this.#table.all())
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
