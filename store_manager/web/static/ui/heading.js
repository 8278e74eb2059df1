import { asLeft } from "./list/address.js";
import { h, useEffect } from "./preact.js";

/** @import { ComponentChildren } from "./preact.js" */

/**
 * The title of a view, with the way back and the view's main buttons.
 * @param {{ title: string, note?: string, back?: string[], children?: ComponentChildren }} props `back` is an address and its label.
 */
export function Heading({ title, note, back, children }) {
  useEffect(() => {
    document.title = `${title} · Store Manager`;
  }, [title]);
  return h(
    "div",
    { class: "heading" },
    back && h("a", { class: "back", href: asLeft(back[0]) }, h("span", { "aria-hidden": "true" }, "‹ "), back[1]),
    note ? h("div", null, h("h1", null, title), h("div", { class: "soft" }, note)) : h("h1", null, title),
    children && h("div", { class: "buttons" }, children),
  );
}
