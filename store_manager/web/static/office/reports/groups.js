// Grouping and filtering the products of a report. The row of a group opens its products.

import { Chip } from "../../ui/list/chips.js";
import { h, useEffect, useId, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { FACETS, useNames } from "../goods/facets.js";

/** @import { ListState } from "../../ui/list/address.js" */
/** @import { Facet } from "../goods/facets.js" */
/** @import { ReportProps } from "./parts.js" */

const t = texts("reports");

export const GROUPINGS = ["product", "style", "size", "brand", "tag", "category", "supplier"];

/** The parameters that limit the products. Only the row of a group sets the last three. */
export const FILTERS = [...FACETS, "style", "size", "without"];

/** Return the name of a row as a link: to its product, or to the products of its group. @param {ReportProps} props @param {{ name: string | null, product_id: string | null }} row */
export function groupLink({ option: by, selection }, { name, product_id }) {
  if (product_id) {
    return h("a", { href: href("products", product_id) }, name);
  }
  const [path, present] = location.hash.split("?");
  const query = new URLSearchParams(present);
  query.set("by", "product");
  if (name === null) {
    query.set("without", [...new Set([...listWithout(selection.without), by])].join());
  } else {
    query.set(by, name);
  }
  return h("a", { href: `${path}?${query}` }, name ?? t(`no_${by}`));
}

/** @param {string} [without] */
const listWithout = (without = "") => without.split(",").filter((one) => GROUPINGS.slice(1).includes(one));

/** Return those of these filters that the address has. @param {ListState} state @param {readonly string[]} filters @returns {Record<string, string>} */
export function readSelection({ values }, filters) {
  const given = filters.map((name) => [
    name,
    name === "without" ? listWithout(values[name]).join() : values[name].trim(),
  ]);
  return Object.fromEntries(given.filter(([, value]) => value));
}

/** Return a chip for each facet that the shop uses, and for each other filter that is set. @param {ListState} state @param {readonly string[]} filters */
export const filterChips = (state, filters) =>
  filters.map((name) => {
    const facet = FACETS.find((one) => one === name);
    const bound = state.bind(name);
    if (facet) {
      return h(FacetChip, { key: name, facet, ...bound });
    }
    const isWithout = name === "without";
    const text = isWithout
      ? listWithout(bound.value)
          .map((one) => t(`no_${one}`))
          .join(", ")
      : `${t(name)} ${bound.value}`;
    const label = isWithout ? text : t(name);
    return bound.value && text && h(Chip, { key: name, label, options: [[bound.value, text]], ...bound });
  });

/** With over 100 names, it is a field that proposes them. @param {{ facet: Facet, value: string, initial: string, onChange: (name: string) => void }} props */
function FacetChip({ facet, value, initial, onChange }) {
  const id = useId();
  const [typed, setTyped] = useState(value);
  useEffect(() => setTyped(value), [value]);
  const { names, isLong } = useNames(facet, typed);
  const label = t(facet);
  if (isLong && !value) {
    const textOf = (/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).value;
    return h(
      "div",
      { class: "list-chip" },
      h("input", {
        "aria-label": label,
        placeholder: label,
        size: 12,
        list: id,
        value: typed,
        onInput: (event) => setTyped(textOf(event)),
        onChange: (event) => onChange(textOf(event).trim()),
      }),
      h(
        "datalist",
        { id },
        names.map((name) => h("option", { key: name, value: name })),
      ),
    );
  }
  const listed = !value || names.includes(value) ? names : [value, ...names];
  const options = [["", texts("facets")(`any_${facet}`)], ...listed.map((name) => [name, name])];
  return listed.length > 0 ? h(Chip, { label, value, initial, options, onChange }) : null;
}
