import { Action } from "../ui/notice.js";
import { h, useId } from "../ui/preact.js";
import { icon } from "./icons.js";

/** @import { ComponentChildren } from "../ui/preact.js" */
/** @import { IconName } from "./icons.js" */

/**
 * A part of a view, with its title and buttons. `note` stands below the title.
 * @param {{ title: ComponentChildren, note?: ComponentChildren, buttons?: ComponentChildren, class?: string, children?: ComponentChildren }} props
 */
export function Section({ title, note, buttons, class: look = "", children }) {
  const id = useId();
  return h(
    "section",
    { class: `card stack ${look}`, "aria-labelledby": id },
    h(
      "div",
      { class: "heading section-heading" },
      h("div", null, h("h2", { id }, title), note && h("p", { class: "soft" }, note)),
      buttons && h("div", { class: "buttons" }, buttons),
    ),
    children,
  );
}

/**
 * A sentence with the sign of its state. Only a banner stands on its colour.
 * @param {{ kind: "good" | "warn" | "bad", isBanner?: boolean, children?: ComponentChildren }} props
 */
export const Finding = ({ kind, isBanner, children }) =>
  h(
    "div",
    { class: `finding ${kind} ${isBanner ? "finding-banner" : ""}`, role: kind === "bad" ? "alert" : "status" },
    icon(kind === "good" ? "check" : "warning"),
    h("div", null, children),
  );

/** Short hints beside each other, for a view that is still empty. @param {[IconName, string][]} tips */
export const tipList = (tips) =>
  h(
    "ul",
    { class: "tips" },
    tips.map(([name, text]) => h("li", null, icon(name), text)),
  );

/** A button that opens a dialog. `label` is its full name for screen readers. @param {string} text @param {() => void} onClick @param {string} [label] */
export const opener = (text, onClick, label) =>
  h("button", { type: "button", class: "quiet", "aria-label": label, onClick }, text);

/** A button that shows only its icon on a phone. @param {IconName} name @param {string} text @param {() => unknown} run */
export const iconButton = (name, text, run) =>
  h(Action, { run, class: "quiet icon-button", "aria-label": text }, icon(name), h("span", { class: "wide" }, text));

/** The arrow by which a whole entry opens its dialog. @param {string} label @param {() => void} onClick */
export const entryOpener = (label, onClick) =>
  h("button", { type: "button", class: "bare entry-opener", "aria-label": label, onClick }, icon("next"));

/** A button below a list of entries, which adds one. @param {string} text @param {() => void} onClick */
export const adder = (text, onClick) => h("button", { type: "button", class: "bare", onClick }, icon("plus"), text);

/** @param {ComponentChildren[]} buttons */
export const entriesEnd = (...buttons) => h("div", { class: "entries-end" }, buttons);

/** A list whose entries wrap on a phone, where a table with buttons would not fit. @param {ComponentChildren} entries */
export const entryList = (entries) => h("ul", { class: "entries" }, entries);

/** @param {{ name: ComponentChildren, sign?: IconName, note?: ComponentChildren, children?: ComponentChildren }} props `children` are its buttons. */
export const Entry = ({ name, sign, note, children }) =>
  h(
    "li",
    null,
    sign && h("span", { class: "entry-sign" }, icon(sign)),
    h("div", null, h("div", { class: "entry-name" }, name), h("div", { class: "soft small" }, note)),
    h("div", { class: "buttons" }, children),
  );
