// The locations of a chain, and the one at which this browser works. Both are remembered for a start without the server.

import { call, Refused, Unanswered } from "./api.js";
import { h, useEffect, useState } from "./preact.js";
import { Select } from "./select.js";
import { session } from "./session.js";
import { mayRemember } from "./store-id.js";
import { texts } from "./texts.js";

/** @import { Schema } from "./api.js" */
/** @typedef {Schema<"Location">} Place */
/** @typedef {{ locations: Place[], chosen: string }} State */

export const MAIN = "main";
export const STORAGE_KEY = "store-manager.locations";

const t = texts("ui");

/** @type {State} */
let state = { locations: [], chosen: MAIN, ...recall() };

/** @type {Set<(state: State) => void>} */
const listeners = new Set();

/** Return all locations, also the closed ones, `main` first. The list is empty until it has been read once. */
export const allLocations = () => state.locations;

/** A shop with one location sees nothing of locations. */
export const isChain = () => state.locations.length > 1;

export const openLocations = () => state.locations.filter((one) => !one.closed);

/** Tell whether the caller may work at a location. @param {string} code */
export function worksAt(code) {
  const limit = session()?.locations ?? [];
  return limit.length === 0 || limit.includes(code);
}

/** Tell whether the caller is limited to some locations. */
export const isLimited = () => Boolean(session()?.locations?.length);

/** Return the open locations at which the caller may work. */
export const ownLocations = () => openLocations().filter((one) => worksAt(one.location));

/** @param {string} code */
export const locationName = (code) => state.locations.find((one) => one.location === code)?.name || code;

/** Return the values and labels for a select. @param {Place[]} locations */
export const locationOptions = (locations = ownLocations()) => locations.map((one) => [one.location, one.name]);

/** Return the code of the chosen location if the caller may work there, or else of their first one. */
export function currentLocation() {
  const codes = ownLocations().map((one) => one.location);
  return codes.includes(state.chosen) ? state.chosen : (codes[0] ?? session()?.locations?.[0] ?? MAIN);
}

/** @param {string} chosen */
export const chooseLocation = (chosen) => update({ chosen });

/** Read the locations. Without an answer, the remembered ones stay. */
export async function loadLocations() {
  try {
    update({ locations: (await call("GET", "/locations", { quiet: true })).locations });
  } catch (error) {
    if (!(error instanceof Refused || error instanceof Unanswered)) {
      throw error;
    }
  }
}

/** Return the current location, and draw the component again when it or the list of locations changes. */
export function useLocation() {
  const [, setState] = useState(state);
  useEffect(() => {
    listeners.add(setState);
    setState(state);
    return () => void listeners.delete(setState);
  }, []);
  return currentLocation();
}

/**
 * A select outside a form, by default for the current location. A shop with one location gets nothing.
 * @param {{ value?: string, options?: string[][], onChange?: (code: string) => void, disabled?: boolean }} props
 */
export function LocationSelect({ value, options = locationOptions(), onChange = chooseLocation, disabled }) {
  const current = useLocation();
  return isChain() ? h(Select, { label: t("location"), value: value ?? current, options, onChange, disabled }) : null;
}

/** @param {Partial<State>} changes */
function update(changes) {
  state = { ...state, ...changes };
  try {
    if (mayRemember()) {
      localStorage.setItem(STORAGE_KEY, JSON.stringify(state));
    }
  } catch {
    // Without storage, the choice lasts until the page is loaded again.
  }
  for (const listener of listeners) {
    listener(state);
  }
}

/** @returns {Partial<State>} */
function recall() {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}");
  } catch {
    return {};
  }
}
