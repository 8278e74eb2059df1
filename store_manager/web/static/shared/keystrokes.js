// Remembers the last keys by their place on the keyboard. A scanner that is set to a US layout presses the right keys
// on a French computer too, but they type other characters: `é` for 2.

const MAX_KEYS = 200;

/** What each key types on a US keyboard, without and with Shift. */
const US_KEYS = new Map([
  ...[...")!@#$%^&*("].map((shifted, digit) => /** @type {const} */ ([`Digit${digit}`, `${digit}${shifted}`])),
  ...[..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"].map((key) => /** @type {const} */ ([`Key${key}`, key.toLowerCase() + key])),
  ...Object.entries({ Minus: "-_", Equal: "=+", Period: ".>", Comma: ",<", Slash: "/?", Semicolon: ";:" }),
]);

export class Keystrokes {
  /** @type {{typed: string, us: string}[]} */
  #keys = [];

  /** @param {{key: string, code: string, shiftKey: boolean}} event */
  note({ key, code, shiftKey }) {
    if (key.length === 1) {
      this.#keys = [...this.#keys.slice(-MAX_KEYS), { typed: key, us: US_KEYS.get(code)?.[Number(shiftKey)] ?? key }];
    }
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
