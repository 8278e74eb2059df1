// The page of one record: its head, its key figures, and its cards in two columns.

import { ActionMenu } from "../ui/action-menu.js";
import { Refused } from "../ui/api.js";
import { explain } from "../ui/errors.js";
import { backLink, useTitle } from "../ui/heading.js";
import { loaded } from "../ui/loading.js";
import { Empty } from "../ui/notice.js";
import { h, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

/** @import { Load } from "../ui/loading.js" */
/** @import { ComponentChildren } from "../ui/preact.js" */
/**
 * @typedef {object} KeyFigure
 * @property {string} label
 * @property {ComponentChildren} value A dash stands for a value that is missing, or still loading.
 * @property {ComponentChildren} [note]
 * @property {boolean} [isAlarming] Its note tells of something that needs attention.
 * @property {string | false | null} [href] The page that it leads to.
 * @property {string | false | null} [target] Instead, the selector of the field or list of this page that it leads to.
 */
/**
 * @typedef {object} RecordProps
 * @property {string[]} back The address of its list, and that list's name.
 * @property {string} title
 * @property {ComponentChildren} [picture]
 * @property {ComponentChildren} [marks]
 * @property {ComponentChildren} [note] A line below the title.
 * @property {ComponentChildren} [actions] At most one filled button, and one quiet one.
 * @property {ComponentChildren} [menu] The entries for the rarer actions.
 * @property {(KeyFigure | false | null | undefined)[]} [figures]
 * @property {ComponentChildren} [children] Notices, cards and `columns`.
 */

/** @param {RecordProps} props */
export function RecordPage({ back, title, picture, marks, note, actions, menu, figures = [], children }) {
  useTitle(title);
  const shown = figures.flatMap((figure) => figure || []);
  return h(
    "div",
    { class: "record stack" },
    h(
      "div",
      { class: "record-head" },
      backLink(back),
      h(
        "div",
        { class: "record-name" },
        picture,
        h(
          "div",
          null,
          h("div", { class: "record-title" }, h("h1", null, title), marks),
          note && h("div", { class: "soft" }, note),
        ),
      ),
      h("div", { class: "record-actions" }, actions),
      h(ActionMenu, null, menu),
    ),
    shown.length > 0 && h("div", { class: "record-figures" }, shown.map(drawFigure)),
    children,
  );
}

/**
 * Show a record once it is loaded. Until then, or if that fails, the page has the way back and the name of its list.
 * @template T
 * @param {Load<T>} load @param {string[]} back @param {(data: T) => ComponentChildren} show
 * @param {ComponentChildren} [elsewhere] A link to where a record may be that is not found.
 */
export function loadedRecord(load, back, show, elsewhere) {
  if (load.data !== undefined) {
    return loaded(load, show);
  }
  const isMissing = load.error instanceof Refused && load.error.status === 404;
  const content = isMissing ? h(Empty, { title: explain(load.error) }, elsewhere) : loaded(load, show);
  return h(RecordPage, { back, title: back[1] }, content);
}

/**
 * Two columns of cards, which a phone shows one after the other.
 * @param {ComponentChildren} first @param {ComponentChildren} second @param {"first" | "second" | "neither"} [wider]
 */
export const columns = (first, second, wider = "first") =>
  h(
    "div",
    { class: `record-columns ${wider}-wider` },
    h("div", { class: "stack" }, first),
    h("div", { class: "stack" }, second),
  );

/**
 * Return a figure that is loaded by itself. It has no value while it loads, and says so if that fails.
 * @template T
 * @param {Load<T>} load @param {string} label @param {(data: T) => Omit<KeyFigure, "label"> | null} describe
 * @returns {KeyFigure}
 */
export function figureOf({ data, error }, label, describe) {
  if (data === undefined) {
    return { label, value: null, note: Boolean(error) && texts("records")("not_loaded"), isAlarming: true };
  }
  return { label, value: null, ...describe(data) };
}

/** Labels with their values. Those without a value are left out. @param {[string, ComponentChildren][]} facts @param {ComponentChildren} [empty] */
export function factList(facts, empty) {
  const known = facts.filter(([, value]) => value);
  const entries = known.map(([label, value]) => h("div", null, h("dt", null, label), h("dd", null, value)));
  return known.length > 0 ? h("dl", { class: "record-facts" }, entries) : empty;
}

/** @param {string | null} email */
export const mailLink = (email) => email && h("a", { href: `mailto:${email}` }, email);

/**
 * A button, or an entry of the menu, with the dialog that it opens.
 * @param {{ label: string, dialog: (close: () => void) => ComponentChildren, class?: string }} props
 */
export function DialogButton({ label, dialog, class: look = "quiet" }) {
  const [isOpen, setOpen] = useState(false);
  return [
    h("button", { type: "button", class: look, onClick: () => setOpen(true) }, label),
    isOpen && dialog(() => setOpen(false)),
  ];
}

/** @param {KeyFigure} figure */
function drawFigure({ label, value, note, isAlarming, href, target }) {
  const content = [
    h("span", { class: "figure-label" }, label),
    h("strong", null, value ?? "–"),
    note && h("span", { class: isAlarming ? "figure-note alarming" : "figure-note" }, note),
  ];
  if (target) {
    return h("button", { key: label, type: "button", onClick: () => reveal(target) }, content);
  }
  return href ? h("a", { key: label, href }, content) : h("div", { key: label }, content);
}

/** Scroll to the card of a field or a list, and give that the focus. @param {string} selector */
function reveal(selector) {
  const element = /** @type {HTMLElement | null} */ (document.querySelector(selector));
  if (!element?.matches("input")) {
    element?.setAttribute("tabindex", "-1");
  }
  element?.focus({ preventScroll: true });
  element?.closest(".card")?.scrollIntoView();
}
