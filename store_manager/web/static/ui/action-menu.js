// The rarer actions of a page or a row, behind one quiet button.

import { Fragment, h, useId, useLayoutEffect, useRef, useState } from "./preact.js";
import { texts } from "./texts.js";

/** @import { ComponentChildren } from "./preact.js" */

const t = texts("ui");

const GAP_PX = 4;
const MARGIN_PX = 8;
const ENTRIES = ":scope > :is(a[href], button:enabled)";

/**
 * A button that opens a menu. Its children are the entries: buttons, links, `Action`s, or components that draw one.
 * They stay drawn while the menu is closed, so that their dialogs and failures stay, too. Without entries, it is hidden.
 * @param {object} props
 * @param {string} [props.name] What screen readers call the button, which then shows only three dots.
 * @param {ComponentChildren} [props.children]
 */
export function ActionMenu({ name, children }) {
  const id = useId();
  const buttonRef = useRef(/** @type {HTMLButtonElement | null} */ (null));
  const menuRef = useRef(/** @type {HTMLDivElement | null} */ (null));
  const [isOpen, setOpen] = useState(false);

  useLayoutEffect(() => {
    const button = buttonRef.current;
    const menu = menuRef.current;
    if (!isOpen || !button || !menu) {
      return undefined;
    }
    const follow = () => place(menu, button);
    /** @param {Event} event */
    function closeIfOutside({ target }) {
      if (![button, menu].some((part) => part?.contains(/** @type {Node} */ (target)))) {
        setOpen(false);
      }
    }
    follow();
    // No entry gets the focus yet, so that a scanner's Enter starts nothing.
    menu.focus({ preventScroll: true });
    const listening = new AbortController();
    const options = { capture: true, signal: listening.signal };
    addEventListener("pointerdown", closeIfOutside, options);
    addEventListener("focusin", closeIfOutside, options);
    addEventListener("scroll", follow, options);
    addEventListener("resize", follow, options);
    return () => listening.abort();
  }, [isOpen]);

  /** The button takes the focus first, so that an entry's dialog gives it back there. */
  function close() {
    buttonRef.current?.focus({ preventScroll: true });
    setOpen(false);
  }

  /** @param {MouseEvent} event */
  function onClickCapture({ target }) {
    if (isOpen && /** @type {Element} */ (target).closest("a, button")) {
      close();
    }
  }

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    if (!isOpen || !menuRef.current) {
      return;
    }
    const entry = entryFor(event.key, menuRef.current);
    if (entry || event.key === "Escape") {
      event.preventDefault();
      event.stopPropagation();
      entry ? entry.focus() : close();
    }
  }

  const button = h(
    "button",
    {
      ref: buttonRef,
      type: "button",
      class: name ? "quiet action-menu-button dots" : "quiet action-menu-button",
      "aria-label": name,
      "aria-expanded": isOpen,
      "aria-controls": id,
      onClick: () => setOpen(!isOpen),
      onKeyDown,
    },
    !name && t("more_actions"),
    h(
      "svg",
      { viewBox: "0 0 16 16", "aria-hidden": "true" },
      h("path", { d: name ? "M3 8h.01M8 8h.01M13 8h.01" : "M4 6.5l4 4 4-4" }),
    ),
  );
  const menu = { ref: menuRef, id, class: isOpen ? "action-menu open" : "action-menu", onClickCapture, onKeyDown };
  return h(Fragment, null, button, h("div", { ...menu, tabIndex: isOpen ? -1 : undefined }, children));
}

/** Return the entry to which a key moves the focus, if it is such a key. @param {string} key @param {HTMLElement} menu */
function entryFor(key, menu) {
  const entries = /** @type {HTMLElement[]} */ ([...menu.querySelectorAll(ENTRIES)]);
  const present = entries.indexOf(/** @type {HTMLElement} */ (document.activeElement));
  /** @type {Record<string, number | undefined>} */
  const positions = { ArrowDown: (present + 1) % entries.length, ArrowUp: Math.max(present, 0) - 1, Home: 0, End: -1 };
  const position = positions[key];
  return position === undefined ? undefined : entries.at(position);
}

/** Put the menu below its button, or above if it only fits there. @param {HTMLElement} menu @param {HTMLElement} button */
function place(menu, button) {
  const { right, top, bottom } = button.getBoundingClientRect();
  const { offsetWidth: width, offsetHeight: height } = menu;
  const fitsBelow = bottom + GAP_PX + height + MARGIN_PX <= innerHeight;
  /** @param {number} start @param {number} room */
  const onScreen = (start, room) => `${Math.max(MARGIN_PX, Math.min(start, room - MARGIN_PX))}px`;
  menu.style.left = onScreen(right - width, document.documentElement.clientWidth - width);
  menu.style.top = onScreen(fitsBelow ? bottom + GAP_PX : top - GAP_PX - height, innerHeight - height);
}
