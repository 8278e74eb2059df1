// Tells what a key means to the search: a shortcut, the end of a scan, or nothing.

import { Keystrokes, likeliest } from "../../shared/keystrokes.js";

/** @typedef {Pick<KeyboardEvent, "key" | "code" | "ctrlKey" | "metaKey" | "altKey" | "shiftKey" | "repeat" | "timeStamp" | "target">} Key */

/** A slash that follows another character sooner is a part of a scanned code. */
const MIN_PAUSE_BEFORE_SLASH_MS = 100;

/** Tell whether this is Ctrl-K or Cmd-K, also on a keyboard without Latin letters. @param {Key} event */
export function isSearchChord({ key, code, ctrlKey, metaKey, altKey, shiftKey }) {
  const isK = /^[a-z]$/i.test(key) ? key.toLowerCase() === "k" : code === "KeyK";
  return isK && (ctrlKey || metaKey) && !altKey && !shiftKey;
}

export class KeyReader {
  #keys = new Keystrokes();
  #lastCharacterMs = Number.NEGATIVE_INFINITY;

  /** Tell whether a hand has typed a slash. Ask before `read`. @param {Key} event */
  isSlash({ key, metaKey, ctrlKey, altKey, timeStamp }) {
    const isChord = metaKey || (ctrlKey && !altKey); // Windows reports AltGr as Ctrl and Alt
    return key === "/" && !isChord && timeStamp - this.#lastCharacterMs > MIN_PAUSE_BEFORE_SLASH_MS;
  }

  /** Take each key. Return the code that a scanner has ended with it, or else null. @param {Key} event */
  read(event) {
    const { key, ctrlKey, metaKey, repeat, timeStamp } = event;
    if (ctrlKey || metaKey || repeat) {
      return null;
    }
    if (key.startsWith("Arrow")) {
      this.#keys.clear(); // a hand is choosing a result
    }
    if (key !== "Enter" && key !== "Tab") {
      this.#keys.note(event);
      this.#lastCharacterMs = key.length === 1 ? timeStamp : this.#lastCharacterMs;
      return null;
    }
    const scan = this.#keys.scanBefore(timeStamp);
    const code = scan && likeliest(this.#keys.readings(scan.text)).trim();
    this.#keys.clear();
    return code || null;
  }
}
