// Opens the search: by its button in the bar, by / or Ctrl-K, or by a scan that no field or page takes.

import { h, useLayoutEffect, useState } from "../../ui/preact.js";
import { parseRoute } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { viewNamed } from "../views.js";
import { SearchDialog } from "./dialog.js";
import { isSearchChord, KeyReader } from "./keys.js";

const FIELDS = 'input:not([type="checkbox"], [type="radio"], [type="file"]), select, textarea';

/** @type {(scanned: string) => void} */
let open = () => {};

export const SearchButton = () =>
  h(
    "button",
    {
      type: "button",
      class: "search-button",
      "aria-haspopup": "dialog",
      "aria-keyshortcuts": "/ Control+K Meta+K",
      onClick: () => open(""),
    },
    icon("search"),
    h("span", null, texts("ui")("search")),
    h("kbd", { "aria-hidden": "true" }, "/"),
  );

/** The place of the search's dialog. */
export function SearchPlace() {
  const [scanned, setScanned] = useState(/** @type {string | null} */ (null));
  open = setScanned;
  useLayoutEffect(() => {
    const keys = new KeyReader();
    const close = () => setScanned(null);
    /** A view that takes scans, as with a `Picker`, stops their last key before it gets here. @param {KeyboardEvent} event */
    function onKeyDown(event) {
      if (event.key === undefined) {
        return;
      }
      const isInDialog = document.querySelector("dialog:modal") !== null;
      if (isSearchChord(event)) {
        event.preventDefault();
        isInDialog || setScanned("");
        return;
      }
      if (isInDialog || /** @type {Element} */ (event.target).matches(FIELDS)) {
        return;
      }
      const code = keys.isSlash(event) ? "" : keys.read(event);
      const isForView = Boolean(code) && viewNamed(parseRoute(location.hash).parts[0])?.takesScans;
      if (code !== null && !isForView) {
        event.preventDefault();
        setScanned(code);
      }
    }
    addEventListener("keydown", onKeyDown);
    addEventListener("hashchange", close);
    return () => {
      removeEventListener("keydown", onKeyDown);
      removeEventListener("hashchange", close);
    };
  }, []);
  return scanned !== null && h(SearchDialog, { scanned, onClose: () => setScanned(null) });
}
