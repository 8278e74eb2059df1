// The scan queue.
//
// Invariant: every scan ends in the basket, or stays in `entries` until the clerk has dealt with it.

import { likeliest } from "../../shared/keystrokes.js";
import { readCount } from "./codes.js";

/**
 * @import {Catalogue, Picked, Product} from "../catalogue.js"
 *
 * @typedef {{state: "found" | "incomplete", pick: Picked}
 *   | {state: "several", products: Product[], count?: number | undefined, isTapped?: boolean}
 *   | {state: "unknown" | "unreachable", code: string, count?: number | undefined}} Meaning
 *   `incomplete` lacks a weight, a price or a note. `unreachable` is unknown here, and the server could not be asked.
 *   `isTapped` means that the clerk has picked a family, and so expects the choice.
 * @typedef {{id: number, text: string} & (Meaning | {state: "looking"})} Entry
 *
 * @typedef {object} Finder
 * @property {Catalogue} catalogue
 * @property {number} places
 * @property {boolean} hasAllProducts
 * @property {(text: string) => Promise<boolean>} fetchProducts
 *   Add the server's products for a text to the catalogue, and tell whether the server answered.
 */

const MAX_CHOICES = 8;

/** @param {Picked} pick */
export const lacksNumber = ({ product, quantity, price }) =>
  quantity === undefined || (product.open_price && price === undefined);

/**
 * @param {Picked} pick
 * @param {number} [count]
 * @returns {Meaning}
 */
export function meaningOfPick({ product, quantity, price, note, label }, count) {
  // A count multiplies a label's weight. It is never a weight itself.
  const units = quantity === undefined ? (product.unit ? undefined : (count ?? 1)) : quantity * (count ?? 1);
  const pick = { product, quantity: units, price, note, ...(label && { label }) };
  const isIncomplete = lacksNumber(pick) || (product.asks_for_note && note === undefined);
  return { state: isIncomplete ? "incomplete" : "found", pick };
}

/**
 * Return what a text means. The whole text comes before a count at its start, and a code before words.
 * @param {Finder} finder
 * @param {string[]} readings The text, and what it would be on another keyboard layout.
 * @returns {Meaning | Promise<Meaning>} A promise only if the server has to be asked.
 */
export function interpret(finder, readings) {
  const { catalogue, places } = finder;
  const text = likeliest(readings);
  const counted = readCount(text);
  /** @type {{rest: string, count?: number}[]} */
  const candidates = [{ rest: text }, ...(counted ? [counted] : [])];
  const byCode = (/** @type {{rest: string, count?: number}[]} */ some) =>
    some.flatMap(({ rest, count }) => {
      const pick = catalogue.identify(rest, places);
      return pick ? [meaningOfPick(pick, count)] : [];
    })[0];
  const byWords = (/** @type {{rest: string, count?: number}} */ { rest, count }) => {
    const products = catalogue.search(rest, MAX_CHOICES);
    const [product] = products;
    if (product && products.length === 1 && catalogue.isNamedBy(rest, product)) {
      return meaningOfPick({ product }, count);
    }
    return product && /** @type {Meaning} */ ({ state: "several", products, count });
  };
  const whole = readings.map((rest) => ({ rest }));
  const starred = counted && text.includes("*") ? [counted] : [];
  const findCode = () => byCode([...whole, ...starred]);
  const findAny = () =>
    findCode() ??
    (starred.length ? undefined : byWords({ rest: text })) ??
    (counted ? (byCode([counted]) ?? byWords(counted)) : undefined);

  // A text with a digit may be the code of a product that was created a moment ago.
  const known = finder.hasAllProducts && !/\d/.test(starred[0]?.rest ?? text) ? findAny() : findCode();
  return (
    known ??
    Promise.all(candidates.map(({ rest }) => finder.fetchProducts(rest))).then(
      (answers) =>
        findAny() ?? {
          state: answers.every(Boolean) ? "unknown" : "unreachable",
          code: starred[0]?.rest ?? text,
          count: starred[0]?.count,
        },
    )
  );
}

export class ScanQueue {
  /** @type {Entry[]} */
  entries = [];
  #lastId = 0;
  #onSettled;

  /** @param {(entry: Entry) => void} onSettled Gets each entry whose state has changed. A `found` one has left the queue. */
  constructor(onSettled) {
    this.#onSettled = onSettled;
  }

  /** Whether a look-up is running. */
  get isLooking() {
    return this.entries.some((entry) => entry.state === "looking");
  }

  /**
   * Queue a scan. A slow look-up does not hold up the scans after it.
   * @param {string} text
   * @param {Meaning | Promise<Meaning>} meaning
   */
  push(text, meaning) {
    this.#lastId += 1;
    this.entries = [...this.entries, { id: this.#lastId, text, state: "looking" }];
    this.settle(this.#lastId, meaning);
  }

  /**
   * Give an entry its meaning, unless the clerk has dismissed it.
   * @param {number} id
   * @param {Meaning | Promise<Meaning>} meaning
   */
  settle(id, meaning) {
    const text = this.entries.find((one) => one.id === id)?.text;
    if (text === undefined) {
      return;
    }
    /** @type {Entry} */
    const entry = meaning instanceof Promise ? { id, text, state: "looking" } : { id, text, ...meaning };
    this.entries = this.entries.map((one) => (one.id === id ? entry : one)).filter((one) => one.state !== "found");
    this.#onSettled(entry);
    if (meaning instanceof Promise) {
      meaning.then(
        (found) => this.settle(id, found),
        () => this.settle(id, { state: "unreachable", code: text }),
      );
    }
  }

  /** @param {number} id */
  dismiss(id) {
    this.entries = this.entries.filter((entry) => entry.id !== id);
  }
}
