// The address of a view, after the #: #/products/123?tab=stock.

import { url } from "./api.js";
import { useEffect, useState } from "./preact.js";

/** @typedef {{ parts: string[], query: URLSearchParams }} Route */

/** Return the address of another page, in the language that was chosen for this one. @param {string} path */
export const pageUrl = (path) => url(path, { lang: new URLSearchParams(location.search).get("lang") });

/** @param {...string} parts */
export const href = (...parts) => `#/${parts.map(encodeURIComponent).join("/")}`;

/** @param {...string} parts */
export function go(...parts) {
  location.hash = href(...parts);
}

/** @param {string} hash @returns {Route} */
export function parseRoute(hash) {
  const [path, ...search] = hash.replace(/^#/, "").split("?");
  return { parts: path.split("/").filter(Boolean).map(decode), query: new URLSearchParams(search.join("?")) };
}

/** Return the present route, and draw the component again when it changes. */
export function useRoute() {
  const [, setHash] = useState(location.hash);
  useEffect(() => {
    const update = () => setHash(location.hash);
    addEventListener("hashchange", update);
    update();
    return () => removeEventListener("hashchange", update);
  }, []);
  return parseRoute(location.hash);
}

/** @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
