// A list of products with quantities, which this browser keeps until it is booked: a delivery, a shelf, or a
// step of a transfer or purchase order.
//
// Each line is booked once. A request and its key are stored before it is sent, and the list is locked until the
// response says what became of every line. So a reload or a lost response leads to the same request again.

import { newKey, Refused, serverNow, Unanswered } from "../../ui/api.js";
import { actionOf } from "./batches.js";
import { parseUnits, unitsInput } from "./units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Pick<Schema<"CompactProduct">, "product_id" | "name" | "sku" | "unit" | "options"> & Partial<Pick<Schema<"CompactProduct">, "price_per" | "family" | "photo_id">>} Item */
/** @typedef {{ product: Item, typed: string, at: string, problem?: Schema<"Problem"> }} Line */
/** @typedef {{ key: string, ids: string[], actionId?: string, request?: any }} Pending */
/**
 * `extras` has what else was typed: a value of a line by a name that ends with its product's id, or a value of the whole list by its name.
 * @typedef {{ lines: Line[], reference: string, extras: Record<string, string>, pending: Pending | null, waiting?: import("./picker.js").KeptScan[] }} Draft
 */
/** @typedef {(lines: Line[], reference: string, key: string, actionId?: string) => Promise<Schema<"Batch">>} Send */
/** @typedef {{ line: Line, result: Schema<"BatchLine">, batch: Schema<"Batch"> }} Booked */

export const MAX_BATCH_LINES = 100;

export class Tally {
  /** @param {string} name @param {Pick<Storage, "getItem" | "setItem" | "removeItem">} storage */
  constructor(name, storage) {
    this.storageKey = `store-manager.${name}`;
    this.storage = storage;
    this.onChange = () => {};
  }

  /** Read from the storage each time, because another tab may have changed it. @returns {Draft} */
  get draft() {
    return {
      lines: [],
      reference: "",
      extras: {},
      pending: null,
      ...JSON.parse(this.storage.getItem(this.storageKey) ?? "{}"),
    };
  }

  /**
   * Add units to a product's line, and move the line to the top.
   * @param {Item} picked @param {number | null} units @param {string} [scannedAt]
   */
  add(picked, units, scannedAt = now()) {
    const product = itemOf(picked);
    const { lines } = this.draft;
    const before = lines.find((line) => line.product.product_id === product.product_id);
    const sum = parseUnits(before?.typed || "0", product);
    const typed = units === null || sum === null ? (before?.typed ?? "") : unitsInput(sum + units, product);
    const at = before && typed === before.typed ? before.at : scannedAt;
    this.edit({ lines: [{ product, typed, at }, ...lines.filter((line) => line !== before)] });
  }

  /** @param {Item} product @param {string} typed */
  type(product, typed) {
    const changed = { product: itemOf(product), typed, at: now() };
    const { lines } = this.draft;
    const before = lines.find((line) => line.product.product_id === product.product_id);
    this.edit({ lines: before ? lines.map((line) => (line === before ? changed : line)) : [...lines, changed] });
  }

  /** @param {string} name @param {string} typed */
  typeExtra(name, typed) {
    this.edit({ extras: { ...this.draft.extras, [name]: typed } });
  }

  /** @param {Item} product */
  remove({ product_id }) {
    const extras = Object.entries(this.draft.extras).filter(([name]) => !name.endsWith(product_id));
    this.edit({
      extras: Object.fromEntries(extras),
      lines: this.draft.lines.filter((line) => line.product.product_id !== product_id),
    });
  }

  /** Change the draft, unless it is locked. @param {Partial<Draft>} changes */
  edit(changes) {
    if (!this.draft.pending) {
      this.#store(changes);
    }
  }

  /**
   * Book all lines. A booked line leaves the list, a refused one stays with its problem. Throws what `send` throws,
   * and Unanswered if the outcome of a line is unknown.
   * @param {Send} send @param {(booked: Booked[]) => void} onBooked
   */
  async book(send, onBooked) {
    const tried = new Set();
    /** @type {string | undefined} */
    let actionId;
    for (;;) {
      const { lines, reference, pending: earlier } = this.draft;
      const waiting = lines.map((line) => line.product.product_id).filter((id) => !tried.has(id));
      const pending = earlier ?? { key: newKey(), ids: waiting.slice(0, MAX_BATCH_LINES), actionId };
      if (pending.ids.length === 0) {
        const kept = Object.entries(this.draft.extras).filter(([name]) =>
          lines.some((line) => name === "supplier" || name.endsWith(line.product.product_id)),
        );
        this.#store({ reference: lines.length ? reference : "", extras: Object.fromEntries(kept) });
        return;
      }
      this.#store({ pending });
      const sent = lines.filter((line) => pending.ids.includes(line.product.product_id));
      const batch = await send(sent, reference, pending.key, pending.actionId).catch((error) => {
        if (error instanceof Refused && !earlier) {
          this.#store({ pending: null });
        }
        throw error;
      });
      if (batch.lines.some((result) => result.outcome === "unknown")) {
        throw new Unanswered();
      }
      if (this.draft.pending?.key !== pending.key) {
        return; // another tab has finished this request
      }
      actionId = actionOf(batch);
      const results = sent.map((line, index) => ({
        line,
        result: batch.lines[index],
        batch,
      }));
      const refused = results
        .filter(({ result }) => result.outcome === "refused")
        .map(({ line, result }) => ({ ...line, problem: /** @type {Schema<"Problem">} */ (result.problem) }));
      this.#store({ pending: null, lines: [...refused, ...lines.filter((line) => !sent.includes(line))] });
      onBooked(results.filter(({ result }) => result.outcome !== "refused"));
      for (const id of pending.ids) {
        tried.add(id);
      }
    }
  }

  /**
   * Book the whole list in one request, and forget it. While an earlier request is pending, that one is sent instead.
   * Throws what `send` throws.
   * @template Request
   * @param {Request} request @param {(request: Request, key: string) => Promise<unknown>} send
   */
  async bookAtOnce(request, send) {
    const earlier = this.draft.pending;
    const pending = earlier ?? { key: newKey(), ids: [], request };
    this.#store({ pending });
    await send(pending.request, pending.key).catch((error) => {
      // A caller who is turned away learns nothing about the earlier attempt.
      if (error instanceof Refused && !(earlier && [401, 403].includes(error.status))) {
        this.#store({ pending: null });
      }
      throw error;
    });
    this.storage.removeItem(this.storageKey);
  }

  /** @param {Partial<Draft>} changes */
  #store(changes) {
    this.storage.setItem(this.storageKey, JSON.stringify({ ...this.draft, ...changes }));
    this.onChange();
  }
}

/** Return what a list stores of a product. @param {Item} product @returns {Item} */
const itemOf = ({ product_id, name, sku, unit, price_per, family, options, photo_id }) => ({
  product_id,
  name,
  sku,
  unit,
  price_per,
  family,
  options,
  photo_id,
});

const now = () => new Date(serverNow()).toISOString();
