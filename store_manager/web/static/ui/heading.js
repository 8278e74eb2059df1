import { asLeft } from "./list/address.js";
import { h, useEffect } from "./preact.js";

/** @import { ComponentChildren } from "./preact.js" */

/**
 * The title of a view, with the way back and the view's main buttons.
 * @param {{ title: string, note?: string, back?: string[], children?: ComponentChildren }} props `back` is an address and its label.
 */
export function Heading({ title, note, back, children }) {
  useTitle(title);
  return h(
    "div",
    { class: "heading" },
    back && backLink(back),
    note ? h("div", null, h("h1", null, title), h("div", { class: "soft" }, note)) : h("h1", null, title),
    children && h("div", { class: "buttons" }, children),
  );
}

/** @param {string[]} back An address and its label. */
export const backLink = ([address, label]) =>
  h("a", { class: "back", href: asLeft(address) }, h("span", { "aria-hidden": "true" }, "‹ "), label);

/** Name the browser's tab. @param {string} title */
export function useTitle(title) {
  useEffect(() => {
    document.title = `${title} · Store Manager`;
  }, [title]);
}
