import { explain } from "../../ui/errors.js";
import { h, useId } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useCategories } from "./catalogue-copy.js";

const t = texts("goods");

/** `none` is the label of no category. @param {{ none: string, value: string, onChange: (category: string) => void }} props */
export function CategorySelect({ none, value, onChange }) {
  const id = useId();
  const { data, isLoading, error } = useCategories();
  return h(
    "div",
    { class: "field" },
    h("label", { for: id, class: "unseen" }, t("category")),
    h(
      "select",
      {
        id,
        value,
        onChange: (/** @type {Event} */ event) => onChange(/** @type {HTMLSelectElement} */ (event.target).value),
      },
      h("option", { value: "" }, none),
      data.map((category) => h("option", { key: category, value: category }, category)),
      isLoading && h("option", { disabled: true }, texts("ui")("loading")),
    ),
    Boolean(error) && h("span", { class: "failure" }, explain(error)),
  );
}
