// The on-screen keypad. It types into a field as a keyboard does, so keyboards and scanners work in the same field.
// Such a field has `inputMode: "none"`, which keeps the device's own keyboard down.

import { decimalInput } from "./formats.js";
import { h, useLayoutEffect, useRef } from "./preact.js";
import { texts } from "./texts.js";

const t = texts("keypad");

const FIELDS = "input[inputmode=none]";
const BACKSPACE_PATH = "M9 5h11v14H9l-6-7zM12 9.5l5 5M17 9.5l-5 5";

/** Return a text after a key: a digit, a decimal sign, `backspace` or `clear`. @param {string} text @param {string} key */
export function afterKey(text, key) {
  if (key === "backspace" || key === "clear") {
    return key === "clear" ? "" : text.slice(0, -1);
  }
  if (/\d/.test(key)) {
    return text + key;
  }
  return /[.,]/.test(text) ? text : (text || "0") + key;
}

/**
 * `field` is the id of its input. Without one, it serves the field of its form that had the focus last.
 * The children are buttons for a fourth column.
 * @param {{ field?: string, hasDecimals: boolean, children?: import("./preact.js").ComponentChildren }} props
 */
export function Keypad({ field, hasDecimals, children }) {
  const ref = useRef(/** @type {HTMLDivElement | null} */ (null));
  const lastFocused = useRef(/** @type {Element | null} */ (null));
  useLayoutEffect(() => {
    ref.current?.closest("form")?.addEventListener("focusin", ({ target }) => {
      if (target instanceof Element && target.matches(FIELDS)) {
        lastFocused.current = target;
      }
    });
  }, []);

  function findInput() {
    if (field) {
      return document.getElementById(field);
    }
    return lastFocused.current?.isConnected ? lastFocused.current : ref.current?.closest("form")?.querySelector(FIELDS);
  }

  /** @param {string} key */
  function press(key) {
    const input = findInput();
    if (input instanceof HTMLInputElement) {
      input.focus({ preventScroll: true });
      const isSelected = input.selectionStart !== input.selectionEnd;
      input.value = afterKey(isSelected ? "" : input.value, key);
      input.setSelectionRange(input.value.length, input.value.length); // an unchanged value would stay selected
      input.dispatchEvent(new Event("input", { bubbles: true }));
    }
  }

  /** Tab passes the keys by: a keyboard has its own. @param {string} key @param {import("./preact.js").ComponentChildren} face @param {string} [label] */
  const button = (key, face = key, label = undefined) =>
    h("button", { type: "button", class: "key", tabIndex: -1, "aria-label": label, onClick: () => press(key) }, face);
  const sign = decimalInput(".");
  return h(
    "div",
    // A press must not take the focus from the field.
    { ref, class: "keypad", onMouseDown: (event) => event.preventDefault() },
    h(
      "div",
      { class: "keys", role: "group", "aria-label": t("keypad") },
      [..."123456789"].map((digit) => button(digit)),
      hasDecimals ? button(sign, sign, t("decimal_sign")) : button("clear", "C", t("clear")),
      button("0"),
      button(
        "backspace",
        h("svg", { viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: BACKSPACE_PATH })),
        t("backspace"),
      ),
    ),
    children && h("div", { class: "beside-keys" }, children),
  );
}
