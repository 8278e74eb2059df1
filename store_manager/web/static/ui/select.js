import { h, useId } from "./preact.js";

/**
 * A labelled select outside a form. `options` are values with their labels, and with their groups if they have any.
 * @param {{ label: string, value: string, options: string[][], onChange: (value: string) => void, disabled?: boolean }} props
 */
export function Select({ label, value, options, onChange, disabled }) {
  const id = useId();
  return h(
    "div",
    { class: "field" },
    h("label", { for: id }, label),
    h(
      "select",
      {
        id,
        value,
        disabled,
        onChange: (/** @type {Event} */ event) => onChange(/** @type {HTMLSelectElement} */ (event.target).value),
      },
      drawOptions(options),
    ),
  );
}

/** @param {string[][]} options Values with their labels, and with their groups if they have any. */
export function drawOptions(options) {
  /** @param {string} [group] */
  const optionsOf = (group) =>
    options.filter((one) => one[2] === group).map(([one, text]) => h("option", { key: one, value: one }, text));
  const groups = [...new Set(options.flatMap((one) => one.slice(2)))];
  return [optionsOf(), groups.map((group) => h("optgroup", { key: group, label: group }, optionsOf(group)))];
}
