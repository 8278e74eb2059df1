// One search, from its first key until a result is opened.
//
// Invariant: Enter opens only a result of the present text. Until its answer is there, Enter waits.

/** @import { Answer, Option } from "./answer.js" */
/**
 * @typedef {object} Surroundings
 * @property {(text: string, isScan: boolean) => Promise<Answer>} find
 * @property {() => void} onChange
 * @property {(address: string) => void} onOpen
 */

const TYPING_PAUSE_MS = 150;

export class Search {
  text = "";
  /** While `isLoading`, it is the answer to an earlier text. Null if nothing is searched for. @type {Answer | null} */
  answer = null;
  isLoading = false;
  #place = 0;
  #lastRequest = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #surroundings;

  /** @param {Surroundings} surroundings */
  constructor(surroundings) {
    this.#surroundings = surroundings;
  }

  get options() {
    return this.answer?.groups.flatMap((group) => group.options) ?? [];
  }

  /** The option that Enter opens. @returns {Option | undefined} */
  get active() {
    return this.isLoading ? undefined : this.options[this.#place];
  }

  /** Search for a text once the typing pauses. @param {string} text */
  type(text) {
    if (this.#begin(text)) {
      this.#timer = setTimeout(() => this.#load(false), TYPING_PAUSE_MS);
    }
  }

  /** Open the one record that has this code. A scan never opens a record that only resembles it. @param {string} code */
  async scan(code) {
    const answer = this.#begin(code) && (await this.#load(true));
    const exact = answer ? this.options.filter((option) => option.isExact) : [];
    if (exact.length === 1) {
      this.#surroundings.onOpen(exact[0].address);
    }
  }

  /** Open the active option, or else the first result as soon as it is there. */
  async enter() {
    if (this.active) {
      this.#surroundings.onOpen(this.active.address);
      return;
    }
    const answer = await this.repeat();
    const [first] = this.options;
    // Nobody has seen this answer. A source that has failed may have had the result that was meant.
    const isClear = answer && first && !first.isOffer && (first.isExact || answer.failures.length === 0);
    if (isClear) {
      this.#surroundings.onOpen(first.address);
    }
  }

  /** Search for the present text at once. Return the answer, unless a later search has overtaken it. */
  async repeat() {
    return this.#begin(this.text) ? this.#load(false) : null;
  }

  /** Make the next or the previous option active. After the last comes the first. @param {1 | -1} step */
  move(step) {
    if (this.active) {
      this.#place = (this.#place + step + this.options.length) % this.options.length;
      this.#surroundings.onChange();
    }
  }

  /** Drop what is under way, so that it opens nothing. */
  stop() {
    clearTimeout(this.#timer);
    this.#lastRequest += 1;
  }

  /** Take a text, and tell whether it can be searched for. The API wants a letter or a digit. @param {string} text */
  #begin(text) {
    this.stop();
    this.text = text;
    this.isLoading = /[\p{L}\p{N}]/u.test(text);
    if (!this.isLoading) {
      this.answer = null;
    }
    this.#surroundings.onChange();
    return this.isLoading;
  }

  /** @param {boolean} isScan */
  async #load(isScan) {
    const request = this.#lastRequest;
    const answer = await this.#surroundings.find(this.text.trim(), isScan);
    if (request !== this.#lastRequest) {
      return null;
    }
    this.answer = answer;
    this.isLoading = false;
    this.#place = 0;
    this.#surroundings.onChange();
    return answer;
  }
}
