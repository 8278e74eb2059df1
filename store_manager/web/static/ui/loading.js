// Hooks that load data for a view. A response that a newer request has overtaken is dropped.

import { Unanswered } from "./api.js";
import { explain } from "./errors.js";
import { Notice } from "./notice.js";
import { h, useEffect, useLayoutEffect, useMemo, useRef, useState } from "./preact.js";
import { texts } from "./texts.js";

/** @import { ComponentChildren } from "./preact.js" */
/**
 * @template T
 * @typedef {{ data: T | undefined, error: unknown, isLoading: boolean, reload: () => Promise<void> }} Load
 */
/**
 * @template Row
 * @typedef {Load<Row[]> & { hasMore: boolean, loadMore: () => Promise<void> }} Pages
 */

const t = texts("ui");

/**
 * Load at first, and again when a dependency changes. `reload` keeps the old data until the new data is there.
 * @template T
 * @param {() => Promise<T>} load @param {unknown[]} dependencies
 * @returns {Load<T> & { run: (load: () => Promise<T>) => Promise<void> }}
 */
export function useLoad(load, dependencies) {
  const initial = {
    data: /** @type {T | undefined} */ (undefined),
    error: /** @type {unknown} */ (null),
    isLoading: true,
  };
  const [state, setState] = useState(initial);
  const latest = useRef(0);
  const present = useRef(load);
  present.current = load;
  /** @param {() => Promise<T>} action */
  async function run(action) {
    const request = ++latest.current;
    setState((old) => ({ ...old, error: null, isLoading: true }));
    const outcome = await action().then(
      (data) => ({ data }),
      (error) => ({ error }),
    );
    if (request === latest.current) {
      setState((old) => ({ ...old, ...outcome, isLoading: false }));
    }
  }
  useLayoutEffect(() => {
    setState(initial);
    run(load);
    return () => void latest.current++;
  }, dependencies);
  return { ...state, run, reload: () => run(present.current) };
}

/**
 * Load a list page by page. The API may send empty pages before the last one; those are skipped.
 * @template Row
 * @param {(cursor: string | undefined) => Promise<{ rows: Row[], next?: string | null }>} loadPage
 * @param {unknown[]} dependencies
 * @param {{ mayBeginEmpty?: boolean }} [options] Where skipping is costly, an empty first page waits for `loadMore`.
 * @returns {Pages<Row>}
 */
export function usePages(loadPage, dependencies, { mayBeginEmpty = false } = {}) {
  // A search that somebody has left does not read on through the empty pages.
  const listing = useMemo(() => ({ isLeft: false }), dependencies);
  useLayoutEffect(() => () => void Object.assign(listing, { isLeft: true }), [listing]);
  /** @param {Row[]} before @param {string} [cursor] @returns {Promise<{ rows: Row[], next?: string | null }>} */
  async function extend(before, cursor) {
    const { rows, next } = await loadPage(cursor);
    const waits = listing.isLeft || (mayBeginEmpty && !cursor);
    return rows.length === 0 && next && !waits ? extend(before, next) : { rows: [...before, ...rows], next };
  }
  const { data, run, ...state } = useLoad(() => extend([]), dependencies);
  const loadMore = () => run(() => extend(data?.rows ?? [], data?.next ?? undefined));
  return { ...state, data: data?.rows, hasMore: Boolean(data?.next), loadMore };
}

/**
 * Show loaded data, or that it is loading, or why it failed.
 * @template T
 * @param {Load<T>} load @param {(data: T) => ComponentChildren} show
 * @param {string} [unreachable] What it says if the server does not answer.
 * @returns {ComponentChildren}
 */
export function loaded({ data, error, reload }, show, unreachable = t("unreachable")) {
  const retry = h("button", { type: "button", class: "quiet", onClick: reload }, t("retry"));
  // A read saves nothing, so its outcome is not in doubt.
  const isUnreachable = error instanceof Unanswered && !error.code;
  return [
    error ? h(Notice, { kind: "bad" }, h("p", null, isUnreachable ? unreachable : explain(error)), retry) : null,
    data !== undefined ? show(data) : !error && h("p", { class: "loading soft", role: "status" }, t("loading")),
  ];
}

/** Return a value once it has stopped changing, as for a search while people type. @template T @param {T} value */
export function useDebounced(value, delayMs = 200) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [value, delayMs]);
  return settled;
}
