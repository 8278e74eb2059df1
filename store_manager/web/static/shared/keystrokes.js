// Remembers the last keys by their place on the keyboard. A scanner that is set to a US layout presses the right keys
// on a French computer too, but they type other characters: `é` for 2.

const MAX_KEYS = 200;
/** A hand needs longer than this to go from the keyboard to the scanner. */
const PAUSE_MS = 300;
/** No hand types so fast. */
const MAX_SCANNER_GAP_MS = 50;
const MIN_SCAN_LENGTH = 3;

/** What each key types on a US keyboard, without and with Shift. */
const US_KEYS = new Map([
  ...[...")!@#$%^&*("].map((shifted, digit) => /** @type {const} */ ([`Digit${digit}`, `${digit}${shifted}`])),
  ...[..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"].map((key) => /** @type {const} */ ([`Key${key}`, key.toLowerCase() + key])),
  ...Object.entries({ Minus: "-_", Equal: "=+", Period: ".>", Comma: ",<", Slash: "/?", Semicolon: ";:" }),
]);

export class Keystrokes {
  /** @type {{typed: string, us: string, atMs: number, before: string}[]} */
  #keys = [];

  /** @param {{key: string, code: string, shiftKey: boolean, timeStamp: number, target: EventTarget | null}} event */
  note({ key, code, shiftKey, timeStamp, target }) {
    if (key.length === 1) {
      const us = US_KEYS.get(code)?.[Number(shiftKey)] ?? key;
      const before = /** @type {HTMLInputElement | null} */ (target)?.value ?? "";
      this.#keys = [...this.#keys.slice(-MAX_KEYS), { typed: key, us, atMs: timeStamp, before }];
    }
  }

  /**
   * Return what a scanner has typed just before this time, and what the field held until then. Null if a hand typed.
   * @param {number} endMs
   */
  scanBefore(endMs) {
    let start = this.#keys.length;
    while (start > 0 && (this.#keys[start]?.atMs ?? endMs) - this.#keys[start - 1].atMs < PAUSE_MS) {
      start--;
    }
    const keys = this.#keys.slice(start);
    const isScan = keys.length >= MIN_SCAN_LENGTH && endMs - keys[0].atMs < keys.length * MAX_SCANNER_GAP_MS;
    return isScan ? { text: keys.map((key) => key.typed).join(""), before: keys[0].before } : null;
  }

  /** Return the end of a field's text that keys have typed, after what the keypad has entered. @param {string} text */
  endOf(text) {
    let before = text;
    for (const key of [...this.#keys].reverse()) {
      if (key.before + key.typed !== before) {
        break;
      }
      before = key.before;
    }
    return text.slice(before.length);
  }

  /** Forget the keys, so that the next scan does not begin with this one. */
  clear() {
    this.#keys = [];
  }

  /**
   * Return the readings of a text that was just typed: as it is, then as a US keyboard would have typed it.
   * @param {string} text
   */
  readings(text) {
    const keys = this.#keys.slice(-text.length);
    const isTyped = keys.map((key) => key.typed).join("") === text;
    return [...new Set([text, isTyped ? keys.map((key) => key.us).join("") : text])];
  }
}

/**
 * Return the reading that was meant, where no catalogue can decide it: the US one if only that looks like a code.
 * @param {string[]} readings
 */
export const likeliest = ([typed = "", us = typed]) =>
  /[^\w -]/.test(typed) && /^[0-9A-Z-]{6,}$/.test(us) ? us : typed;
