// A field for a number, into which a scanner may type while the cursor stands there.

import { h } from "../../ui/preact.js";
import { takeText } from "./scan-field.js";

/** @import {Till} from "../till.js" */

/** Tell whether a text is a code rather than a number that somebody means. @param {Till} till @param {string} text */
const isScanned = (till, text) =>
  /[^\d\s.,\p{Sc}-]|\d{7}/u.test(text) ||
  (text.trim().length > 3 && Boolean(till.copy.catalogue.identify(text, till.places)));

/**
 * Enter calls `onEnter`. A scan is taken out of the field, and goes where the scan field would send it.
 * @param {{till: Till, value: string, onValue: (text: string) => void, onEnter: (text: string) => void,
 *   onScan?: (text: string) => void} & Record<string, unknown>} props
 */
export function NumberInput({ till, value, onValue, onEnter, onScan = (text) => takeText(till, text), ...attributes }) {
  /** @param {KeyboardEvent & {currentTarget: HTMLInputElement}} event */
  function onKeyDown(event) {
    const text = event.currentTarget.value;
    if (["Enter", "Tab"].includes(event.key) && isScanned(till, text)) {
      event.preventDefault();
      event.currentTarget.value = "";
      onValue("");
      onScan(text);
    } else if (event.key === "Enter") {
      event.preventDefault();
      onEnter(text);
    }
  }
  return h("input", {
    inputMode: "decimal",
    autocomplete: "off",
    value,
    onKeyDown,
    onInput: (/** @type {{currentTarget: HTMLInputElement}} */ event) => onValue(event.currentTarget.value),
    ...attributes,
  });
}
