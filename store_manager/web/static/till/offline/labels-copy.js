// Keeps the reduced labels of the till's location on disk and up to date.

import { call, serverNow } from "../../ui/api.js";
import { may } from "../../ui/session.js";
import { cleanBarcode } from "../scan/codes.js";

/** @typedef {{code: string, product_id: string, price: string, location: string, ends_at: string}} KnownLabel */

export class LabelsCopy {
  /** @type {KnownLabel[]} */
  #all = [];
  #table;
  #connection;
  #locate;

  /**
   * @param {import("./storage.js").Table<string>} table @param {import("./connection.js").Connection} connection
   * @param {() => string} locate Returns the till's location.
   */
  constructor(table, connection, locate) {
    this.#table = table;
    this.#connection = connection;
    this.#locate = locate;
  }

  async open() {
    this.#all = JSON.parse((await this.#table.get("reduced labels")) ?? "[]");
  }

  /** Read the labels, and tell whether the server responded. Without a response, the known ones stay. */
  async read() {
    const query = { location: this.#locate() };
    if (!may("list_reduced_labels")) {
      return false;
    }
    const { result } = await this.#connection.read((options) => call("GET", "/reduced-labels", { query, ...options }));
    if (!result) {
      return false;
    }
    /** @type {KnownLabel[]} */
    const valid = result.labels;
    const labels = valid.map(({ code, product_id, price, location, ends_at }) => ({
      code,
      product_id,
      price,
      location,
      ends_at,
    }));
    if (JSON.stringify(labels) !== JSON.stringify(this.#all)) {
      this.#all = labels;
      // A disk that refuses this refuses the catalogue too, and the till says so.
      await this.#table.update("reduced labels", () => JSON.stringify(labels)).catch(() => {});
    }
    return true;
  }

  /** Return the label that a scan means, if it is valid here and now. @param {string} text */
  find(text) {
    const code = cleanBarcode(text).toUpperCase();
    return this.#all.find(
      (one) => one.code === code && one.location === this.#locate() && serverNow() < Date.parse(one.ends_at),
    );
  }
}
