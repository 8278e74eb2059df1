// The fields of a form for a product's category, brand and tags. They propose the names that are in use.

import { dropRepeated, parseTags, writeTags } from "../../shared/facets.js";
import { plain } from "../../shared/plain-text.js";
import { Field } from "../../ui/form.js";
import { h, useId, useRef } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useNames } from "./facets.js";

/** @import { Facet } from "./facets.js" */

const t = texts("facets");
const MAX_PROPOSED_TAGS = 6;

/** `typed` is the field's value. Other props go to `Field`. @param {{ facet: Facet, name: string, label: string, typed: string } & Record<string, unknown>} props */
export function NameField({ facet, typed, ...props }) {
  const id = useId();
  const { names } = useNames(facet, typed ?? "");
  return [
    h(Field, { maxLength: facet === "supplier" ? 200 : 64, list: id, ...props }),
    h(
      "datalist",
      { id },
      names.map((value) => h("option", { value })),
    ),
  ];
}

/** A tap on a proposed tag completes the one that is being typed, or adds it. @param {{ name: string, typed: string, required?: boolean }} props */
export function TagsField({ typed = "", ...props }) {
  const parent = useRef(/** @type {HTMLElement | null} */ (null));
  const all = parseTags(typed);
  const last = /[,;]\s*$/.test(typed) ? "" : (all.at(-1) ?? "");
  const { names } = useNames("tag", last);
  const isBegun = last !== "" && !names.some((one) => plain(one) === plain(last));
  const finished = isBegun ? all.slice(0, -1) : all;
  const proposed = dropRepeated([...finished, ...names])
    .slice(finished.length)
    .filter((one) => !isBegun || plain(one).includes(plain(last)))
    .slice(0, MAX_PROPOSED_TAGS);

  /** @param {string} tag */
  function add(tag) {
    const input = /** @type {HTMLInputElement} */ (parent.current?.querySelector("input"));
    input.value = writeTags([...finished, tag]);
    input.dispatchEvent(new Event("input", { bubbles: true }));
    input.focus();
  }

  return h(
    "div",
    { class: "tags-field", ref: parent },
    h(Field, { label: t("tags"), hint: t("tags_hint"), ...props }),
    proposed.length > 0 &&
      h(
        "div",
        { class: "suggested", role: "group", "aria-label": t("tags_in_use") },
        proposed.map((tag) => h("button", { key: tag, type: "button", class: "quiet", onClick: () => add(tag) }, tag)),
      ),
  );
}
