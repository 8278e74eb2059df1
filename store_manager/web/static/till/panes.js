// The layout of an order and of a shift: a title with a menu, the details at the left, and the next step at the right.

import { ActionMenu } from "../ui/action-menu.js";
import { h } from "../ui/preact.js";
import { icon } from "./icons.js";

/** @import { ComponentChildren } from "../ui/preact.js" */

/**
 * @param {object} props
 * @param {string} props.title
 * @param {string[]} [props.back] An address and its label.
 * @param {ComponentChildren} [props.marks]
 * @param {string} [props.note]
 * @param {ComponentChildren} [props.children] The entries of the menu.
 */
export const PaneHead = ({ title, back, marks, note, children }) =>
  h(
    "div",
    { class: "pane-head" },
    back && h("a", { class: "button quiet step", href: back[0], "aria-label": back[1], title: back[1] }, icon("left")),
    h("div", { class: "pane-title" }, h("h2", null, title), marks, note && h("span", { class: "soft" }, note)),
    h(ActionMenu, null, children),
  );

/** A phone shows `next` first, and `rest` last. @param {{next: ComponentChildren, rest?: ComponentChildren, children?: ComponentChildren}} props */
export const Panes = ({ next, rest, children }) =>
  h(
    "div",
    { class: "panes" },
    h("div", { class: "card next-pane" }, next),
    h("div", { class: "stack details-pane" }, children),
    rest && h("div", { class: "stack rest-pane" }, rest),
  );

/** @param {string} name @param {string} value */
export const keyFigure = (name, value) =>
  h("p", { class: "key-figure" }, h("span", { class: "soft" }, name), " ", h("strong", { class: "number" }, value));
