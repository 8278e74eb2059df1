// The list of the stock: what is low, all products, or those that a search finds. A scan opens its product.

import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip, LocationChip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { sortField } from "../../ui/list/sorting.js";
import { usePages } from "../../ui/loading.js";
import { Empty, Notice } from "../../ui/notice.js";
import { h, useEffect, useMemo } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { showUnits } from "../goods/units.js";
import { named } from "../scope.js";
import { useScans } from "./scans.js";
import { byUrgency, minimumOf, stateOf } from "./urgency.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"StockLine">} Line */

const t = texts("stock");

const PAGE_SIZE = 50;
const MAX_SORTED_PAGES = 20;
const FIRST_LOW_PAGES = 2;
const MARKS = { out: "bad", low: "warn", uncounted: "", untracked: "" };
const FIELDS = { search: "", show: ["low", "all"], sort: sortField("", ["name", "available", "value"]) };

/** @param {{ location: string }} props */
export function StockList({ location }) {
  const state = useListState(FIELDS);
  const { words } = state;
  const isLow = !words && state.values.show === "low";
  const isSorted = !isLow && Boolean(state.values.sort);
  const read = isSorted ? readPages : readPage;
  const pages = usePages(
    (cursor) => (isLow ? readLow(location, cursor) : read(location, words, cursor)),
    [location, words, isLow, isSorted],
  );
  const isLowInPart = isLow && pages.hasMore;
  useEffect(() => void (isLowInPart && pages.loadMore()), [pages.data]);
  const lines = useMemo(() => (isLow && pages.data ? [...pages.data].sort(byUrgency) : pages.data), [pages.data]);
  const scans = useScans((search) => state.change({ search }));
  const shows = FIELDS.show.map((one) => [one, t(`tab_${one}`)]);
  return [
    h(
      Heading,
      { title: t("title") },
      h(ActionMenu, { name: texts("list")("actions") }, scans.cameraButton),
      may("list_expiring_goods") &&
        h("a", { class: "button quiet", href: href("stock", "expiring") }, texts("expiry")("title")),
      may("batch_adjustments") && h("a", { class: "button", href: href("delivery") }, t("receive_delivery")),
    ),
    scans.camera,
    isLowInPart && h(Notice, { kind: "warn" }, t("low_in_part")),
    list({
      label: t("title"),
      state,
      search: texts("goods")("scan"),
      onEnter: scans.open,
      // A search covers all products.
      chips: [!words && h(Chip, { label: t("show"), options: shows, ...state.bind("show") }), h(LocationChip, null)],
      rows: { ...pages, data: lines },
      columns: columns(),
      keyOf: (line) => line.product_id,
      linkTo: (line) => href("stock", line.product_id),
      summary: isLow && !isLowInPart && lines && describeLow(lines),
      empty: h(
        Empty,
        { title: t("nothing_low"), text: t("low_rule") },
        may("change_shop") && h("a", { href: href("settings", "stock") }, t("set_minimums")),
      ),
      noMatch: { title: words ? texts("goods")("no_match") : t("no_products") },
    }),
  ];
}

/** @returns {(import("../../ui/list/list.js").Column<Line> | false)[]} */
const columns = () => [
  {
    title: t("product"),
    isLong: true,
    sort: "name",
    sortValue: (line) => line.name,
    cell: (line) => line.name,
    note: (line) => line.sku,
  },
  { title: t("state"), place: "mark", cell: stateMark },
  {
    title: t("available"),
    isNumber: true,
    place: "figure",
    sort: "available",
    // A kilogram counts like a piece, as the list shows it.
    sortValue: (line) => (hasUnits(line) ? line.available / (line.unit ? 1000 : 1) : null),
    cell: (line) => hasUnits(line) && h("strong", null, showUnits(line.available, line)),
  },
  { title: t("reserved"), isNumber: true, cell: (line) => hasUnits(line) && showUnits(line.reserved, line) },
  {
    title: t("minimum"),
    isNumber: true,
    place: "note",
    cell: (line) => minimumOf(line) > 0 && showUnits(minimumOf(line), line),
    brief: (line) => minimumOf(line) > 0 && t("minimum_of", { units: showUnits(minimumOf(line), line) }),
  },
  may("report_margins") && {
    title: t("value"),
    isNumber: true,
    sort: "value",
    sortValue: ({ value }) => (value === null ? null : Number(value)),
    cell: ({ value }) => value !== null && money(value),
  },
];

/** A pack is never counted, but its base product is. @param {Line} line */
const hasUnits = (line) => line.counted || line.available > 0;

/** @param {Line} line */
function stateMark(line) {
  if (line.short > 0) {
    return h("span", { class: "mark bad" }, t("units_short", { units: showUnits(line.short, line) }));
  }
  const isPack = !line.counted && line.available > 0;
  const state = !isPack && stateOf(line);
  return state && h("span", { class: `mark ${MARKS[state]}` }, t(`state_${state}`));
}

/**
 * Return the first pages of the low stock, or with a cursor all others. The API lists it in no useful order, so the
 * whole list is needed to sort it. The first pages are shown meanwhile.
 * @param {string} location @param {string | null} [cursor]
 */
async function readLow(location, cursor) {
  /** @type {Line[]} */
  const rows = [];
  let pagesLeft = cursor ? Infinity : FIRST_LOW_PAGES;
  do {
    /** @type {Schema<"StockLinePage">} */
    const page = await call("GET", "/stocks/reports/low-stock", {
      query: { cursor, limit: 100, location: named(location) },
    });
    rows.push(...page.stocks);
    cursor = page.next;
  } while (cursor && --pagesLeft > 0);
  return { rows, next: cursor };
}

/** A product that was never counted is listed, but nobody knows whether it is low. @param {Line[]} lines */
function describeLow(lines) {
  const count = lines.filter((line) => line.counted).length;
  const uncounted = lines.length - count;
  return [count && t("low_count", { count }), uncounted && t("uncounted_count", { count: uncounted }), t("low_rule")]
    .filter(Boolean)
    .join(" ");
}

/** Return a page of all products, or of those that a search finds. @param {string} location @param {string} search @param {string} [cursor] */
async function readPage(location, search, cursor) {
  const query = { limit: PAGE_SIZE, location: named(location) };
  if (!search) {
    const { stocks, next } = await call("GET", "/stocks/reports/overview-stocks", { query: { ...query, cursor } });
    return { rows: stocks, next };
  }
  const { products, next } = await call("GET", "/products", { query: { search, limit: PAGE_SIZE, cursor } });
  const ids = products.map((product) => product.product_id).join();
  const page = ids ? await call("GET", "/stocks/reports/overview-stocks", { query: { ...query, ids } }) : null;
  return { rows: page?.stocks ?? [], next };
}

/** The API can't sort the stock, so many pages are read as one. @param {string} location @param {string} search @param {string} [cursor] */
async function readPages(location, search, cursor) {
  let { rows, next } = await readPage(location, search, cursor);
  for (let count = 1; next && count < MAX_SORTED_PAGES; count++) {
    const page = await readPage(location, search, next);
    rows = [...rows, ...page.rows];
    next = page.next;
  }
  return { rows, next };
}
