// What the sales and the reports cover in a chain: one location, also a closed one, or all of them.

import { LocationChip } from "../ui/list/chips.js";
import {
  allLocations,
  chooseLocation,
  currentLocation,
  isChain,
  locationOptions,
  ownLocations,
  useLocation,
  worksAt,
} from "../ui/locations.js";
import { h, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

const t = texts("reports");

export const ALL = "all";

/** The views share the choice. Null means the location at which the browser works. @type {string | null} */
let chosen = ALL;

/** Return a location for a request. A single shop names none. @param {string} location */
export const named = (location) => (isChain() ? location : undefined);

/**
 * Return the scope, with its chip. `scope` is for a report, and may be `all`. `location` is for a list, which has all
 * locations by default. A single shop gets neither.
 * @param {import("../ui/list/address.js").ListState} [state] A list with the field `location` keeps the choice in its address.
 */
export function useScope(state) {
  useLocation();
  const [, redraw] = useState({});
  const options = [
    ...(worksAt(ALL) ? [[ALL, t("whole_chain")]] : []),
    ...locationOptions(allLocations().filter((one) => worksAt(one.location))),
  ];
  const isOffered = (/** @type {unknown} */ wanted) => options.some(([code]) => code === wanted);
  const value = [state?.values.location, chosen].find(isOffered) ?? currentLocation();
  /** @param {string} code */
  function onChange(code) {
    const isOpen = ownLocations().some((one) => one.location === code);
    chosen = isOpen ? null : code;
    if (isOpen) {
      chooseLocation(code);
    }
    state?.change({ location: code });
    redraw({});
  }
  return {
    scope: named(value),
    location: value === ALL ? undefined : named(value),
    choose: onChange,
    chip: h(LocationChip, { value, options, onChange }),
  };
}
