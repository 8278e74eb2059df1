// What the dashboard is made of. Each card loads by itself, so one that fails leaves the others.

import { loaded, useLoad } from "../../ui/loading.js";
import { h, useEffect } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { Section } from "../section.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/**
 * @typedef {object} Scope What the dashboard shows.
 * @property {string} [scope] The location of a report, or `all`.
 * @property {string} [location] The location of a list; none for all.
 * @property {string} day
 * @property {string} lastWeek
 * @property {string} [until] The time of day up to which last week is compared.
 * @property {number} round It grows whenever the figures should be read again.
 */

const t = texts("home");

export const MAX_ROWS = 5;

/** Load for a scope. A new round keeps the old data until the new data is there. @template T @param {Scope} scope @param {() => Promise<T>} read */
export function useFigures({ scope, day, round }, read) {
  const load = useLoad(read, [scope, day]);
  useEffect(() => void (round > 0 && load.reload()), [round]);
  return load;
}

/**
 * A card whose title leads to the view with the details.
 * @template T
 * @param {{ title: string, address?: string, load: import("../../ui/loading.js").Load<T>, show: (data: T) => ComponentChildren }} options
 */
export function card({ title, address, load, show }) {
  const chevron = h("span", { "aria-hidden": "true" }, "\u00a0›");
  return h(Section, { title: address ? h("a", { href: address }, title, chevron) : title }, loaded(load, show));
}

/** Stands in a card without entries. @param {string} name The name of its sentence. */
export const nothing = (name) => h("p", { class: "soft nothing" }, t(name));
