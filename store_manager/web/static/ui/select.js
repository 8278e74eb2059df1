import { h, useId } from "./preact.js";

/**
 * A labelled select outside a form. `options` are values with their labels.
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
      options.map(([one, text]) => h("option", { key: one, value: one }, text)),
    ),
  );
}
