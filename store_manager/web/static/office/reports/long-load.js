// Loads a report that comes in many pages, and shows how far it is.

import { useLoad } from "../../ui/loading.js";
import { h, useEffect, useRef, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { outlined } from "./cards.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @typedef {(page: { next: string | null, progress: number | null }) => void} OnPage It throws once nobody waits for the report. */

const t = texts("reports");

/** @template {Parameters<OnPage>[0]} Page @param {OnPage} onPage @param {(cursor: string | null) => Promise<Page>} readPage */
export async function readPages(onPage, readPage) {
  const pages = [];
  let cursor = /** @type {string | null} */ (null);
  do {
    const page = await readPage(cursor);
    onPage(page);
    pages.push(page);
    cursor = page.next;
  } while (cursor);
  return pages;
}

/**
 * Return a report of sums. Until the store has them, it responds with its progress and a cursor.
 * @template {Parameters<OnPage>[0]} Page @param {OnPage} onPage @param {(cursor: string | null) => Promise<Page>} readPage
 */
export const readSums = async (onPage, readPage) => (await readPages(onPage, readPage)).slice(-1)[0];

/**
 * @template T
 * @param {(onPage: OnPage) => Promise<T>} read @param {(data: T) => ComponentChildren} show
 */
export function useLongLoad(read, show) {
  const [percent, setPercent] = useState(/** @type {number | null} */ (null));
  const latest = useRef(0);
  useEffect(() => () => void latest.current++, []);
  const load = useLoad(() => {
    const own = ++latest.current;
    setPercent(null);
    return read(({ next, progress }) => {
      if (own !== latest.current) {
        throw new Error("Nobody waits for this report.");
      }
      setPercent(next ? (progress ?? null) : null);
    });
  }, []);
  return load.isLoading && percent !== null
    ? h("p", { class: "loading soft", role: "status" }, t("stocks_read", { percent }))
    : outlined(load, show);
}
