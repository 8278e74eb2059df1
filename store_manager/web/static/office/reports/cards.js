// What Home and the overview are made of. Each card loads by itself, so one that fails leaves the others.

import { loaded, useLoad } from "../../ui/loading.js";
import { h, useEffect } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

/** @import { Load } from "../../ui/loading.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Span } from "./parts.js" */
/**
 * @typedef {Span & { addressOf: (report: string, more?: Record<string, string>) => string, round?: number }} Scope
 * `addressOf` gives a report's address with the same choices. `round` grows whenever the figures should be read again.
 */

export const MAX_CARD_ROWS = 5;

/**
 * Load at first, and in each new round. The old data stay until the new data are there.
 * @template T @param {() => Promise<T>} read @param {unknown[]} dependencies @param {number} [round]
 */
export function useRounds(read, dependencies, round = 0) {
  const load = useLoad(read, dependencies);
  useEffect(() => void (round > 0 && !load.isLoading && load.reload()), [round]);
  return load;
}

/** @template T @param {Scope} scope @param {() => Promise<T>} read */
export const useFigures = ({ days, round }, read) => useRounds(read, [days.from, days.to, days.location], round);

/** A card, whose title may lead to the report with the details. @param {string} title @param {ComponentChildren} content @param {string} [address] */
export const card = (title, content, address) =>
  h(
    "section",
    { class: "card report-card" },
    h("h2", null, address ? h("a", { href: address, class: "leads-on" }, title) : title),
    content,
  );

/** Like `loaded`, with the outline of some rows while the data load. @template T @param {Load<T>} load @param {(data: T) => ComponentChildren} show */
export const outlined = (load, show) => (load.data === undefined && !load.error ? outline() : loaded(load, show));

export const outline = () =>
  h("div", { class: "loading outline", role: "status" }, h("span", { class: "unseen" }, texts("ui")("loading")));

/** Stands in a card without entries. @param {string} name The name of its sentence. */
export const nothing = (name) => h("p", { class: "soft nothing" }, texts("reports")(name));
