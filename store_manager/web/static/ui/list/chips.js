// The search and the filters above a list.

import { chooseLocation, isChain, locationOptions, useLocation } from "../locations.js";
import { h, useLayoutEffect, useRef, useState } from "../preact.js";
import { drawOptions } from "../select.js";
import { texts } from "../texts.js";
import { MAX_SEARCH_LENGTH } from "./state.js";

const t = texts("list");

const TYPING_PAUSE_MS = 250;

/**
 * A filter: a native select that looks like a chip. It shows its label while its value is "", and else its value.
 * With another value than `initial`, it is marked and can be cleared.
 * @param {{ label: string, value: string, options: string[][], onChange: (value: string) => void, initial?: string, disabled?: boolean }} props
 */
export function Chip({ label, value, options, onChange, initial = value, disabled }) {
  const select = useRef(/** @type {HTMLSelectElement | null} */ (null));
  const isSet = value !== initial;
  const chosen = options.find(([one]) => one === value)?.[1];
  function clear() {
    onChange(initial);
    select.current?.focus();
  }
  return h(
    "div",
    { class: isSet ? "list-chip set" : "list-chip" },
    h("span", { "aria-hidden": "true" }, value || isSet ? chosen : label),
    h(
      "select",
      { ref: select, "aria-label": label, value, disabled, onChange: () => onChange(select.current?.value ?? initial) },
      drawOptions(options),
    ),
    isSet && h("button", { type: "button", "aria-label": t("clear_one", { name: label }), onClick: clear }, "×"),
  );
}

/**
 * The chip of a location, by default of the one at which this browser works. A shop with one location gets nothing.
 * @param {{ value?: string, options?: string[][], onChange?: (code: string) => void, initial?: string, disabled?: boolean }} props
 */
export function LocationChip({ value, options = locationOptions(), onChange = chooseLocation, initial, disabled }) {
  const current = useLocation();
  const label = texts("ui")("location");
  return isChain() ? h(Chip, { label, value: value ?? current, options, onChange, initial, disabled }) : null;
}

/**
 * It reports the text when the typing pauses, and at once on Enter or when the focus leaves.
 * @param {{ label: string, value: string, onChange: (text: string) => void, onEnter?: (text: string) => void }} props
 */
export function SearchBox({ label, value, onChange, onEnter }) {
  const [typed, setTyped] = useState(value);
  const timer = useRef(/** @type {ReturnType<typeof setTimeout> | undefined} */ (undefined));
  useLayoutEffect(() => setTyped(value), [value]);
  useLayoutEffect(() => () => clearTimeout(timer.current), []);
  const textOf = (/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).value;

  /** @param {string} text */
  function report(text) {
    clearTimeout(timer.current);
    timer.current = undefined;
    onChange(text);
  }

  /** @param {Event} event */
  function onInput(event) {
    const text = textOf(event);
    setTyped(text);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => report(text), TYPING_PAUSE_MS);
  }

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    if (event.key === "Enter") {
      report(textOf(event));
      // The next scan replaces this one.
      /** @type {HTMLInputElement} */ (event.target).select();
      onEnter?.(textOf(event).trim());
    }
  }

  return h(
    "div",
    { class: "list-search" },
    h(
      "svg",
      { viewBox: "0 0 24 24", "aria-hidden": "true" },
      h("path", { d: "M17 11a6 6 0 1 1-12 0 6 6 0 0 1 12 0M15.5 15.5L20 20" }),
    ),
    h("input", {
      type: "search",
      "aria-label": label,
      placeholder: label,
      value: typed,
      maxLength: MAX_SEARCH_LENGTH,
      autocomplete: "off",
      autocapitalize: "off",
      onInput,
      onKeyDown,
      onBlur: (/** @type {Event} */ event) => timer.current !== undefined && report(textOf(event)),
    }),
  );
}
