// Keeps the state of a list in the address, so that a reload, a bookmark and Back give the same list.

import { useLayoutEffect, useRef, useState } from "../preact.js";
import { parseRoute } from "../routes.js";
import { clearingOf, defaultOf, readValues, wordsOf, writeValues } from "./state.js";

/** @import { Fields, Values } from "./state.js" */
/**
 * @typedef {object} ListState
 * @property {Values} values
 * @property {string} words The search, trimmed, or "" if it has no letter or digit.
 * @property {(changes: Values) => void} change
 * @property {(name: string) => { value: string, initial: string, onChange: (value: string) => void }} bind For a chip.
 * @property {boolean} isFiltered
 * @property {() => void} clear
 */

/** The last address of each list, by its path. @type {Map<string, string>} */
const lastAddresses = new Map();

/** @param {string} address */
const pathOf = (address) => address.split("?")[0];

/** Return the address of a list as it was left, with its search and filters. Any other address stays. @param {string} address */
export const asLeft = (address) => lastAddresses.get(address) ?? address;

/** Go to a list as it was left. @param {string} address */
export function returnTo(address) {
  location.hash = asLeft(address);
}

/**
 * A change replaces the address. So it adds nothing to the history, and is no `hashchange`, which abandons calls.
 * @param {Fields} fields @returns {ListState}
 */
export function useListState(fields) {
  const [, redraw] = useState({});
  const address = useRef(location.hash);
  // While the page turns to a record, the list keeps what it had.
  const isHere = () => pathOf(location.hash) === pathOf(address.current);
  if (isHere()) {
    address.current = location.hash;
  }
  useLayoutEffect(() => {
    const update = () => redraw({});
    addEventListener("hashchange", update);
    return () => removeEventListener("hashchange", update);
  }, []);
  useLayoutEffect(() => void lastAddresses.set(pathOf(address.current), address.current), [address.current]);

  /** @param {Values} changes */
  function change(changes) {
    if (isHere()) {
      const query = String(writeValues(fields, parseRoute(location.hash).query, changes));
      history.replaceState(null, "", (pathOf(location.hash) || "#/") + (query && `?${query}`));
      address.current = location.hash;
      lastAddresses.set(pathOf(location.hash), location.hash);
      redraw({});
    }
  }

  const values = readValues(fields, parseRoute(address.current).query);
  const clearing = clearingOf(fields, values);
  return {
    values,
    words: wordsOf(values.search ?? ""),
    change,
    bind: (name) => ({
      value: values[name],
      initial: defaultOf(fields[name]),
      onChange: (value) => change({ [name]: value }),
    }),
    isFiltered: Object.keys(clearing).length > 0,
    clear: () => change(clearing),
  };
}
