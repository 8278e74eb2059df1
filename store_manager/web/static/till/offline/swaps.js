// Keeps each swap on disk from before its first call until its end, so that any tab can finish it.

/** @import { Swap, Swapped, Undone } from "../orders/swap-steps.js" */

export class Swaps {
  /** What the last swap came to, until the page of this order has shown it. @type {{orderId: string, outcome: import("../orders/outcome.js").Outcome} | undefined} */
  ended;
  /** @type {Swap[]} */
  #stored = [];
  /** The id of the one that this tab's dialog is carrying out. */
  #begunId = "";
  #table;
  #onChange;

  /** @param {import("./storage.js").Table<Swap>} table @param {() => void} onChange */
  constructor(table, onChange) {
    this.#table = table;
    this.#onChange = onChange;
  }

  get unfinished() {
    return this.#stored.filter(({ id }) => id !== this.#begunId);
  }

  /** Tell whether an order is the old or the new one of an unfinished swap. @param {{number: string}} order */
  involve({ number }) {
    return this.unfinished.some((swap) => swap.number === number || swap.newNumber === number);
  }

  async read() {
    this.#stored = await this.#table.all();
  }

  /** Store a new swap, then carry it out. @param {Swap} swap @param {(swap: Swap) => Promise<Swapped | Undone>} steps */
  async begin(swap, steps) {
    this.#begunId = swap.id;
    try {
      await this.#write(swap.id, swap);
      return await this.finish(swap, steps);
    } finally {
      this.#begunId = "";
      this.#onChange();
    }
  }

  /** Remove a swap once `steps` have ended it. @param {Swap} swap @param {(swap: Swap) => Promise<Swapped | Undone>} steps */
  async finish(swap, steps) {
    const result = await steps(swap);
    await this.#write(swap.id, undefined);
    return result;
  }

  /** @param {string} id @param {Swap | undefined} swap */
  async #write(id, swap) {
    await this.#table.update(id, () => swap);
    await this.read();
    this.#onChange();
  }
}
