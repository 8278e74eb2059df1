// The list of the pages: one card with a search, filter chips, and rows that are links. office/customers/view.js is
// a short example. A table of figures, which nobody searches or opens, is a `table` instead.

import { number } from "../formats.js";
import { loaded, useDebounced } from "../loading.js";
import { Empty, Notice } from "../notice.js";
import { h, useLayoutEffect, useRef, useState } from "../preact.js";
import { texts } from "../texts.js";
import { Chip, SearchBox } from "./chips.js";
import { onListKey, usePlace } from "./moving.js";
import { classes, drawTable } from "./rows.js";
import { readSort, sortRows } from "./sorting.js";

/** @import { ComponentChildren, RefObject } from "../preact.js" */
/** @import { Load, Pages } from "../loading.js" */
/** @import { ListState } from "./address.js" */
/** @import { SortValue } from "./sorting.js" */
/**
 * The first column names the row, and becomes its link. So its cell holds no link or button.
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => ComponentChildren} cell
 * @property {(row: Row) => ComponentChildren} [note] A small second line. A narrow list shows only the first column's.
 * @property {"figure" | "note" | "mark" | "action"} [place] Its place in a narrow list, which leaves out the columns
 *   without one: right of the name, below the name, below the figure, or as buttons at the end.
 * @property {(row: Row) => ComponentChildren} [brief] The cell in a narrow list, which has no titles: "3 in stock".
 * @property {boolean} [isNumber]
 * @property {boolean} [isLong] It shares the width that is left, and its text is cut off there.
 * @property {number} [share] Its percentage of the width, where the usual one leaves a gap.
 * @property {string} [sort] The name of its order in the state's field `sort`. Without a `sortValue`, the caller sorts.
 * @property {boolean} [isHighestFirst] The first press on its title sorts in descending order.
 * @property {SortValue<Row>} [sortValue] The list sorts the rows that it has by it, and says so if there are more.
 */
/**
 * @template Row
 * @typedef {object} Selection
 * @property {Set<string>} selected
 * @property {(ids: Set<string>) => void} select
 * @property {(row: Row) => string[]} idsOf
 * @property {(row: Row) => string} nameOf
 * @property {string[]} allIds What "Select all" selects, also in rows that are not drawn yet.
 */
/**
 * @template Row
 * @typedef {object} Folding
 * @property {(row: Row) => Row[]} childrenOf A row with children opens to them, and is no link.
 * @property {string[]} opened The keys of the open rows.
 * @property {(keys: string[]) => void} setOpened
 * @property {(row: Row) => ComponentChildren} [footerOf] It follows the children.
 */
/**
 * @template Row
 * @typedef {object} Options
 * @property {string} label
 * @property {Row[] | Load<Row[]> | Pages<Row>} rows All rows, or the result of `useLoad` or `usePages`. The caller filters.
 * @property {(Column<Row> | false)[]} columns
 * @property {ComponentChildren} empty An `Empty`, for a list without rows and without filters.
 * @property {(row: Row) => string} [keyOf]
 * @property {(row: Row) => string | false | undefined} [linkTo]
 * @property {(row: Row) => void} [onOpen] For rows that open a dialog.
 * @property {ListState} [state] From `useListState`. A search needs its field `search`, and sorting its field `sort`.
 * @property {string | false} [search] The label of the search.
 * @property {(text: string) => void} [onEnter] Told of Enter in the search, which also ends a scan.
 * @property {ComponentChildren} [chips] Such as `h(Chip, { label, options, ...state.bind("status") })`.
 * @property {string[][]} [otherSorts] The values and labels of the orders that have no column.
 * @property {{ title?: string, text?: string, action?: ComponentChildren }} [noMatch] For filters that leave no row.
 * @property {ComponentChildren} [summary] It stands below the rows, such as their number.
 * @property {(row: Row) => ComponentChildren} [pictureOf]
 * @property {Selection<Row> | false} [selection]
 * @property {Folding<Row>} [folding]
 * @property {(count: number) => void} [onDrawn] Told how many rows are drawn at most, to load their details.
 * @property {boolean} [isWhole] All rows are drawn at once, as for printing.
 * @property {boolean} [wraps] Long texts take further lines, and are not cut off.
 */

const t = texts("list");

const FIRST_ROWS = 50;
const FURTHER_ROWS = 200;
const MAX_STALE_MS = 1000;
const SKELETON_ROWS = 6;
const MIN_WIDTH_FOR_COLUMNS_PX = 600;

/**
 * It is a function and no component, because `h` would lose the type of the rows.
 * @template Row
 * @param {Options<Row>} options
 */
export const list = (options) => h(List, /** @type {Options<any>} */ (options));

/** @param {Options<unknown>} options */
function List(options) {
  const { label, state, summary, wraps } = options;
  const card = useRef(/** @type {HTMLDivElement | null} */ (null));
  const isNarrow = useNarrowness(card);
  const { load, columns, rows, isStale, hasMore, showMore, caveat } = useRows(options);
  const place = usePlace(card, label, { isLoading: load.isLoading, hasMore: hasMore && !load.error, showMore });
  const isAwaited = load.isLoading && !isStale && !rows.length;
  const more = {
    class: "quiet",
    "aria-disabled": load.isLoading,
    onClick: () => load.isLoading || place.showFurther(),
  };
  return h(
    "div",
    {
      ref: card,
      class: classes("list", isNarrow && "list-narrow", wraps && "list-wraps", isStale && "list-stale"),
      role: "group",
      "aria-label": label,
      onKeyDown: onListKey,
    },
    drawBar(options, columns, isNarrow),
    Boolean(load.error) && loaded(load, () => null),
    caveat && h(Notice, { kind: "warn" }, caveat),
    h(
      "div",
      { class: "list-rows", "aria-busy": isStale, onClick: place.noteOpening },
      rows.length
        ? drawTable({ ...options, rows, columns, isNarrow })
        : !load.error && (isAwaited ? skeleton() : state?.isFiltered ? noMatch(options, state) : options.empty),
    ),
    Boolean(rows.length && (summary || hasMore)) &&
      h(
        "div",
        { class: "list-foot" },
        summary && h("span", { role: "status" }, summary),
        hasMore && h("button", { type: "button", ...more }, texts("ui")("more")),
      ),
  );
}

/** Return the rows to draw. Those of the last search stay for a moment, until the next ones are there. @param {Options<unknown>} options */
function useRows({ rows: source, columns: given, state, onDrawn, isWhole }) {
  const load = Array.isArray(source) ? { data: source, error: null, isLoading: false, reload: async () => {} } : source;
  const pages = "loadMore" in load ? /** @type {Pages<unknown>} */ (load) : undefined;
  const isPending = load.data === undefined && load.isLoading;
  const isSlow = useDebounced(isPending, MAX_STALE_MS);
  const last = useRef({ data: load.data, isPartial: false });
  const isStale = isPending && !isSlow && last.current.data !== undefined;
  if (!isStale) {
    last.current = { data: load.data, isPartial: Boolean(pages?.hasMore) };
  }
  const { data, isPartial } = last.current;

  const columns = given.filter((column) => column !== false);
  const { name, isDescending } = readSort(state?.values.sort ?? "");
  const sortValue = columns.find((column) => column.sort === name)?.sortValue;
  const all = (data && sortValue ? sortRows(data, sortValue, isDescending) : data) ?? [];

  const listing = JSON.stringify({ ...state?.values, open: undefined });
  const [drawn, setDrawn] = useState({ listing, count: FIRST_ROWS });
  const asked = drawn.listing === listing ? drawn.count : FIRST_ROWS;
  const count = isWhole ? all.length : asked;
  useLayoutEffect(() => onDrawn?.(count), [count]);
  function showMore() {
    setDrawn({ listing, count: count + FURTHER_ROWS });
    if (all.length <= count) {
      pages?.loadMore();
    }
  }
  // The first rows in another order must not pass for the first of all rows.
  const caveat = isPartial && sortValue && t("sorted_in_part", { rows: number(all.length) });
  const hasMore = isPartial || all.length > count;
  return { load, columns, isStale, rows: all.slice(0, count), hasMore, showMore, caveat };
}

/** Tell whether a list has no room for columns, as on a phone or beside a form. @param {RefObject<HTMLElement | null>} card */
function useNarrowness(card) {
  const [isNarrow, setNarrow] = useState(innerWidth < MIN_WIDTH_FOR_COLUMNS_PX);
  useLayoutEffect(() => {
    const element = /** @type {HTMLElement} */ (card.current);
    const measure = () => setNarrow(element.offsetWidth < MIN_WIDTH_FOR_COLUMNS_PX);
    // A change of size within the observer's own call is reported as an error.
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);
  return isNarrow;
}

/** @param {Options<unknown>} options @param {Column<unknown>[]} columns @param {boolean} isNarrow */
function drawBar({ state, search, onEnter, chips, otherSorts = [] }, columns, isNarrow) {
  const sorts = columns.flatMap(({ sort, title }) =>
    sort
      ? [
          [sort, t("ascending", { name: title })],
          [`-${sort}`, t("descending", { name: title })],
        ]
      : [],
  );
  // Where the columns have titles, those sort.
  const hasSortChip = otherSorts.length > 0 || (isNarrow && sorts.length > 0);
  const sortChip = state && hasSortChip && drawSortChip(state, [...sorts, ...otherSorts]);
  return (
    (search || chips || sortChip) &&
    h(
      "div",
      { class: "list-bar" },
      search && state && h(SearchBox, { label: search, onEnter, ...state.bind("search") }),
      h("div", { class: "list-chips" }, chips, sortChip),
    )
  );
}

/** The chip says "Sort" until somebody chooses an order. @param {ListState} state @param {string[][]} sorts */
function drawSortChip(state, sorts) {
  const { value, initial, onChange } = state.bind("sort");
  const usual = sorts.find(([one]) => one === initial)?.[1] ?? t("usual_order");
  return h(Chip, {
    label: t("sort"),
    options: [["", usual], ...sorts.filter(([one]) => one !== initial)],
    value: value === initial ? "" : value,
    initial: "",
    onChange: (one) => onChange(one || initial),
  });
}

const skeleton = () =>
  h(
    "div",
    { class: "list-skeleton loading", role: "status" },
    h("span", { class: "unseen" }, texts("ui")("loading")),
    Array.from({ length: SKELETON_ROWS }, () => h("div", null)),
  );

/** @param {Options<unknown>} options @param {ListState} state */
function noMatch({ noMatch: { title = t("no_match"), text, action } = {} }, state) {
  /** @param {MouseEvent} event */
  function onClick(event) {
    const bar = /** @type {Element} */ (event.target).closest(".list")?.querySelector(".list-bar");
    /** @type {HTMLElement | null | undefined} */ (bar?.querySelector("input, select"))?.focus();
    state.clear();
  }
  return h(Empty, { title, text }, action, h("button", { type: "button", class: "quiet", onClick }, t("clear")));
}
