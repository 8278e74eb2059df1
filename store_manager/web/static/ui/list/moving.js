// How people move in a list: by keys, by a click anywhere on a row, and back to the row that they had opened.

import { useEffect, useRef } from "../preact.js";

/** @import { RefObject } from "../preact.js" */
/** @typedef {{ key?: string, index: number, top?: number }} Place A row, and how far below the window's top it stood. */

const CONTROLS = "a, button, input, label, select, textarea, summary, dialog, .action-menu";

/** The row that was opened last, by the address and the label of its list. @type {Map<string, Place>} */
const places = new Map();

// A list that is chosen in a menu begins at its top.
globalThis.document?.addEventListener("click", ({ target }) => {
  if (target instanceof Element && target.closest("nav a:not(.back)")) {
    places.clear();
  }
});

/** @param {Element | null} list @returns {HTMLElement[]} */
const rowsIn = (list) => [.../** @type {NodeListOf<HTMLElement>} */ (list?.querySelectorAll("tr[data-key]") ?? [])];

/** @param {Element | undefined} row @returns {HTMLElement | null | undefined} */
const handleOf = (row) => row?.querySelector(".row-link") ?? row?.querySelector("a, button, input");

/** Arrows, Home and End move among the rows, also from and to the search. Space selects. @param {KeyboardEvent} event */
export function onListKey(event) {
  const target = /** @type {HTMLElement} */ (event.target);
  const list = /** @type {HTMLElement} */ (event.currentTarget);
  const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
  if (hasModifier || event.defaultPrevented || target.closest("dialog, .action-menu")) {
    return;
  }
  const search = list.querySelector(".list-bar input[type=search]");
  const row = target.matches("a, button, [type=checkbox]") && target.closest("tr[data-key]");
  const handles = rowsIn(list).flatMap((one) => handleOf(one) ?? []);
  const index = row ? handles.findIndex((handle) => row.contains(handle)) : -1;
  /** @type {Record<string, Element | null | undefined>} */
  const targets = row
    ? { ArrowDown: handles[index + 1], ArrowUp: handles[index - 1] ?? search, Home: handles[0], End: handles.at(-1) }
    : { ArrowDown: target === search ? handles[0] : null };
  const next = targets[event.key];
  const checkbox = row && target.matches(".row-link") && row.querySelector(".list-pick input");
  if (next instanceof HTMLElement) {
    event.preventDefault();
    next.focus();
  } else if (event.key === " " && checkbox instanceof HTMLElement) {
    event.preventDefault();
    checkbox.click();
  }
}

/** A click beside the row's link counts as one on it, unless it ends a selection of text. @param {MouseEvent} event */
export function onRowClick(event) {
  const row = /** @type {HTMLElement} */ (event.currentTarget);
  const link = row.querySelector(".row-link");
  const isOnControl = row.contains(/** @type {Element} */ (event.target).closest(CONTROLS));
  const selection = getSelection();
  const isSelecting = selection?.type === "Range" && row.contains(selection.anchorNode);
  if (!(link instanceof HTMLElement) || isOnControl || isSelecting || event.button > 1) {
    return;
  }
  const wantsTab = event.button === 1 || event.ctrlKey || event.metaKey;
  if (wantsTab && link instanceof HTMLAnchorElement) {
    open(link.href, "_blank", "noopener");
  } else if (event.button === 0) {
    link.click();
  }
}

/**
 * Return to the row that was opened last, as soon as it is drawn. It may lie on a further page.
 * @param {RefObject<HTMLElement | null>} list @param {string} label
 * @param {{ isLoading: boolean, hasMore: boolean, showMore: () => void }} rows
 */
export function usePlace(list, label, { isLoading, hasMore, showMore }) {
  const name = () => `${location.hash} ${label}`;
  const wanted = useRef(places.get(name()));
  useEffect(() => {
    const place = wanted.current;
    if (!place || isLoading) {
      return;
    }
    const rows = rowsIn(list.current);
    const opened = rows.find((row) => row.dataset.key === place.key);
    if (!opened && hasMore && rows.length <= place.index) {
      showMore();
      return;
    }
    wanted.current = undefined;
    places.delete(name());
    const row = opened ?? rows[place.index];
    // Somebody who has begun to type keeps the focus, and so does the till's field for scans.
    if (row && !document.activeElement?.matches("input, select, textarea")) {
      scrollBy(0, place.top === undefined ? 0 : row.getBoundingClientRect().top - place.top);
      handleOf(row)?.focus();
    }
  });
  return {
    /** @param {MouseEvent} event */
    noteOpening({ target }) {
      const row = /** @type {Element} */ (target).closest("a")?.closest("tr");
      if (row) {
        const index = rowsIn(list.current).indexOf(row);
        places.set(name(), { key: row.dataset.key, index, top: row.getBoundingClientRect().top });
      }
    },
    /** The focus goes on to the first of the further rows. */
    showFurther() {
      wanted.current = { index: rowsIn(list.current).length };
      showMore();
    },
  };
}
