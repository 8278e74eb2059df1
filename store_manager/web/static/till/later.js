// Loads the rest of the till just after its first screen, because each module delays the start by milliseconds.
//
// It does not wait until a part is needed: by then the server may be away, or the worker may keep another release.

import { readPage, Unanswered } from "../ui/api.js";
import { loaded, useLoad } from "../ui/loading.js";
import { h } from "../ui/preact.js";

/** @typedef {typeof import("./later-parts.js")} Parts */

/** @type {Parts | undefined} */
let parts;

export async function loadLaterParts() {
  parts ??= await import("./later-parts.js");
  return parts;
}

/** @param {unknown} error @returns {never} */
function reportFailure(error) {
  console.error(error);
  throw new Unanswered();
}

/** A browser remembers a failed import until the page is loaded again. Throws Unanswered if that would lose the till. */
async function reloadPage() {
  if (!navigator.serviceWorker?.controller) {
    await readPage("/counter");
  }
  location.reload();
}

/**
 * Return a component that stands for a part, and waits for it if it is needed before it has loaded.
 * @template {keyof Parts} Name
 * @param {Name} name
 */
export function later(name) {
  /** @param {any} props */
  function Later(props) {
    const load = useLoad(() => /** @type {Promise<unknown>} */ (loadLaterParts().catch(reportFailure)), []);
    const reload = () => load.run(reloadPage);
    return loaded({ ...load, data: parts, reload }, (all) => h(/** @type {any} */ (all[name]), props));
  }
  return /** @type {Parts[Name]} */ (/** @type {unknown} */ (Later));
}
