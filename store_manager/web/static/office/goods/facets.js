// The facets by which products are grouped, the names that are in use, and the controls that choose one.

import { call } from "../../ui/api.js";
import { explain } from "../../ui/errors.js";
import { useDebounced, useLoad } from "../../ui/loading.js";
import { h, useEffect, useId, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

/** @typedef {import("../../shared/facets.js").Facet} Facet */
/** @typedef {Partial<Record<Facet, string>>} Selection The parameters of `GET /products`. */

const t = texts("facets");

/** @type {Facet[]} */
export const FACETS = ["category", "brand", "tag", "supplier"];

/** Return the word for a facet, such as *Brand*. @param {Facet} facet */
export const labelOf = (facet) => t(facet);

/** Return the first 100 names in use, or those with the words of `search`. @param {Facet} facet @param {string} [search] */
export async function listNames(facet, search) {
  const options = { query: { limit: 100, search: search?.trim().slice(0, 100) || undefined } };
  const read = {
    category: () => call("GET", "/categories", options).then((page) => ({ ...page, found: page.categories })),
    brand: () => call("GET", "/brands", options).then((page) => ({ ...page, found: page.brands })),
    tag: () => call("GET", "/tags", options).then((page) => ({ ...page, found: page.tags })),
    supplier: () => call("GET", "/suppliers/names", options).then((page) => ({ ...page, found: page.suppliers })),
  };
  const { found, next } = await read[facet]();
  return { names: found.map((one) => one.name), isComplete: next === null };
}

/** Return the names to propose while somebody types: all of a few, or those that fit of many. @param {Facet} facet @param {string} typed */
export function useNames(facet, typed) {
  const first = useLoad(() => listNames(facet), [facet]);
  const isLong = first.data?.isComplete === false;
  const search = useDebounced(isLong ? typed.trim() : "");
  const fitting = useLoad(async () => (search ? listNames(facet, search) : undefined), [facet, search]);
  return { names: (fitting.data ?? first.data)?.names ?? [], isLong, isLoading: first.isLoading, error: first.error };
}

/**
 * Chooses a name of a facet, or "" for the choice that `none` labels. With over 100 names, it is a field that proposes them.
 * @param {{ facet: Facet, value: string, onChange: (name: string) => void, none?: string, hidesLabel?: boolean, hidesUnused?: boolean }} props
 */
export function FacetSelect({ facet, value, onChange, none = t(`any_${facet}`), hidesLabel, hidesUnused }) {
  const id = useId();
  const [typed, setTyped] = useState(value);
  useEffect(() => setTyped(value), [value]);
  const { names, isLong, isLoading, error } = useNames(facet, typed);
  if (hidesUnused && !value && !error && names.length === 0 && !isLong) {
    return null;
  }
  const textOf = (/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).value;
  const common = { id, name: facet, onChange: (/** @type {Event} */ event) => onChange(textOf(event).trim()) };
  const listed = isLong || !value || names.includes(value) ? names : [value, ...names];
  const options = listed.map((name) => h("option", { key: name, value: name }, name));
  const onInput = (/** @type {Event} */ event) => setTyped(textOf(event));
  return h(
    "div",
    { class: "field" },
    h("label", { for: id, class: hidesLabel ? "unseen" : undefined }, labelOf(facet)),
    isLong
      ? [
          h("input", { ...common, value: typed, onInput, list: `${id}-names`, placeholder: none, autocomplete: "off" }),
          h("datalist", { id: `${id}-names` }, options),
        ]
      : h(
          "select",
          { ...common, value },
          h("option", { value: "" }, none),
          options,
          isLoading && h("option", { disabled: true }, texts("ui")("loading")),
        ),
    Boolean(error) && h("span", { class: "failure" }, explain(error)),
  );
}

/**
 * A `FacetSelect` for each facet that the shop uses. The selection has no entry for a facet without a choice.
 * @param {{ value: Selection, onChange: (selection: Selection) => void, facets?: Facet[], hidesLabels?: boolean }} props
 */
export function SelectionFields({ value, onChange, facets = FACETS, hidesLabels }) {
  /** @param {Facet} facet @param {string} name */
  const choose = (facet, name) =>
    onChange(Object.fromEntries(Object.entries({ ...value, [facet]: name }).filter(([, chosen]) => chosen)));
  return facets.map((facet) =>
    h(FacetSelect, {
      key: facet,
      facet,
      value: value[facet] ?? "",
      onChange: (name) => choose(facet, name),
      hidesLabel: hidesLabels,
      hidesUnused: true,
    }),
  );
}
