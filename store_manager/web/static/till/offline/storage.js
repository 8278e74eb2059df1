// An IndexedDB database of the till. A write resolves only when it is on disk.

/**
 * @template T
 * @typedef {object} Table
 * @property {() => Promise<T[]>} all
 * @property {(key: string) => Promise<T | undefined>} get
 * @property {(key: string, change: (value: T | undefined) => T | undefined) => Promise<T | undefined>} update
 *   Read, change and write a value in one transaction, and return the new one. `undefined` deletes it.
 */

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** Tell whether the device lacks space. Any other failure, as after an iPad's sleep, may end with a reload. @param {unknown} error */
export const isFull = (error) => error instanceof Error && error.name === "QuotaExceededError";

export class Database {
  #name;
  #tables;
  /** @type {Promise<IDBDatabase> | undefined} */
  #connection;

  /**
   * The tables of a name never change: a new version of the database would lock out the pages of version 1.0.0.
   * @param {string} name @param {string[]} tables
   */
  constructor(name, tables) {
    this.#name = name;
    this.#tables = tables;
  }

  async #connect() {
    const request = indexedDB.open(this.#name, 1);
    request.onupgradeneeded = () => {
      for (const table of this.#tables) {
        request.result.createObjectStore(table);
      }
    };
    const connection = await resultOf(request);
    connection.onversionchange = () => connection.close();
    return connection;
  }

  /**
   * @param {string} table
   * @param {IDBTransactionMode} mode
   */
  async #begin(table, mode) {
    const begin = async () => {
      this.#connection ??= this.#connect();
      return (await this.#connection).transaction(table, mode, { durability: "strict" }).objectStore(table);
    };
    // A browser may close the connection of a page in the background.
    return begin().catch(() => {
      this.#connection = undefined;
      return begin();
    });
  }

  /** @param {string} table */
  async clear(table) {
    const store = await this.#begin(table, "readwrite");
    store.clear();
    await new Promise((resolve, reject) => {
      store.transaction.oncomplete = resolve;
      store.transaction.onabort = () => reject(store.transaction.error);
    });
  }

  /**
   * @template T
   * @param {string} name
   * @returns {Table<T>}
   */
  table(name) {
    return {
      all: async () => resultOf((await this.#begin(name, "readonly")).getAll()),
      get: async (key) => resultOf((await this.#begin(name, "readonly")).get(key)),
      update: async (key, change) => {
        const store = await this.#begin(name, "readwrite");
        return new Promise((resolve, reject) => {
          const read = store.get(key);
          read.onsuccess = () => {
            const value = change(read.result);
            store.transaction.oncomplete = () => resolve(value);
            if (value === undefined) {
              store.delete(key);
            } else {
              store.put(value, key);
            }
          };
          store.transaction.onabort = () => reject(store.transaction.error);
        });
      },
    };
  }
}
