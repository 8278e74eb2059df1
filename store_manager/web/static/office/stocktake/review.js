// The lists of a stocktake: its shelves, its differences, and what nobody has counted.

import { call, callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { dateTime, money, number } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { explainProblem } from "../goods/batches.js";
import { nameOf } from "../goods/catalogue.js";
import { showChange, showUnits } from "../goods/units.js";
import { describeDifferences } from "./totals.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Pages } from "../../ui/loading.js" */
/** @typedef {Schema<"Stocktake">} Stocktake */
/** @typedef {Schema<"StocktakeDifference">} Difference */

const t = texts("stocktake");
const goods = texts("goods");
const PAGE_SIZE = 50;

/** @param {Stocktake} stocktake */
export const pathOf = (stocktake) => ({ stocktake_id: String(stocktake.stocktake_id) });

/** @param {Parameters<typeof nameOf>[0]} one @param {Parameters<typeof nameOf>[0]} other */
const byName = (one, other) => nameOf(one).localeCompare(nameOf(other));

/** @param {{ name: string | null }} shelf */
export const shelfName = ({ name }) => name ?? t("unnamed_shelf");

/** @param {Stocktake} stocktake */
export const useShelves = (stocktake) =>
  usePages(
    async (cursor) => {
      const options = { path: pathOf(stocktake), query: { cursor, limit: 100 } };
      const { shelves, next } = await call("GET", "/stocktakes/{stocktake_id}/shelves", options);
      return { rows: shelves, next };
    },
    [stocktake.version],
  );

/** @param {Stocktake} stocktake @param {Pages<Schema<"Shelf">>} rows */
export const shelfList = (stocktake, rows) =>
  list({
    label: t("shelves"),
    rows,
    empty: h(Empty, { title: t("no_shelves") }),
    keyOf: (shelf) => String(shelf.shelf_id),
    linkTo: (shelf) => href("stocktake", pathOf(stocktake).stocktake_id, "shelves", String(shelf.shelf_id)),
    columns: [
      { title: t("shelf"), isLong: true, cell: shelfName },
      { title: t("counted_by"), place: "note", cell: (shelf) => signedBy(shelf.saved_by) },
      {
        title: t("saved_at"),
        place: "note",
        cell: (shelf) => dateTime(shelf.saved_at),
        note: ({ corrected_at }) => corrected_at && t("corrected", { time: dateTime(corrected_at) }),
      },
      { title: t("products"), isNumber: true, place: "figure", cell: (shelf) => number(shelf.products) },
    ],
  });

/** @param {Stocktake} stocktake @param {string} [cursor] */
export async function readDifferences(stocktake, cursor) {
  const options = { path: pathOf(stocktake), query: { cursor, limit: PAGE_SIZE } };
  const { differences, next } = await call("GET", "/stocktakes/{stocktake_id}/differences", options);
  return { rows: differences.sort(byName), next };
}

/** @param {{ stocktake: Stocktake, undos: number }} props */
export function Differences({ stocktake, undos }) {
  const path = pathOf(stocktake);
  const isOpen = stocktake.status === "OPEN";
  const rows = usePages((cursor) => readDifferences(stocktake, cursor), [stocktake.version, undos]);

  /** @param {Difference} row */
  function drawCounts(row) {
    const links = row.counts.map((count) => {
      const address = href("stocktake", path.stocktake_id, "shelves", String(count.shelf_id));
      return h("a", { href: address }, `${shelfName(count)} (${showUnits(count.quantity, row)})`);
    });
    return links.length > 0 ? links.flatMap((link, index) => [index > 0 && ", ", link]) : t("uncounted");
  }

  /** @param {Difference} row */
  const drawRemarks = ({ sku, booked_as, doubts, problem, is_undone }) => [
    [sku, booked_as && t(`as_${booked_as}`), is_undone && t("undone")].filter(Boolean).join(" · "),
    doubts.map((doubt) => h("div", { class: "failure" }, t(`doubt_${doubt}`))),
    problem && h("div", { class: "failure" }, explainProblem(problem)),
  ];

  return list({
    label: t("differences"),
    rows,
    wraps: true,
    empty: h(Empty, { title: t("no_difference") }),
    summary: isOpen && (rows.hasMore ? t("total_at_end") : describeDifferences(rows.data ?? [])),
    keyOf: (row) => String(row.product_id),
    columns: [
      { title: goods("product"), isLong: true, cell: nameOf, note: drawRemarks },
      { title: t("quantity"), isLong: true, place: "note", cell: drawCounts },
      {
        title: isOpen ? t("in_stock") : goods("before"),
        isNumber: true,
        cell: (row) => row.from !== null && showUnits(row.from, row),
      },
      {
        title: goods("difference"),
        isNumber: true,
        place: "figure",
        cell: (row) => row.to !== null && h("strong", null, showChange(row.to - Number(row.from), row)),
      },
      { title: t("afterwards"), isNumber: true, cell: (row) => row.to !== null && showUnits(row.to, row) },
      isOpen &&
        may("report_margins") && {
          title: t("value"),
          isNumber: true,
          place: "mark",
          cell: ({ value }) => (value ? money(value) : "–"),
        },
    ],
  });
}

/** @param {Stocktake} stocktake @param {string} [cursor] */
export async function readUncounted(stocktake, cursor) {
  const options = { path: pathOf(stocktake), query: { cursor, limit: PAGE_SIZE } };
  const { stocks, next } = await call("GET", "/stocktakes/{stocktake_id}/uncounted", options);
  return { rows: stocks.sort(byName), next };
}

/** Tell whether a booking leaves an uncounted stock as it is. @param {Schema<"UncountedStock">} stock */
export const isSpared = (stock) => stock.has_moved || stock.reserved > 0;

/** @param {{ stocktake: Stocktake, reload: () => Promise<void> }} props */
export function Uncounted({ stocktake, reload }) {
  const rows = usePages((cursor) => readUncounted(stocktake, cursor), [stocktake.version]);

  /** @param {Schema<"UncountedStock">} stock */
  async function countNone(stock) {
    const title = t("none_left_question", { name: nameOf(stock) });
    const text = stock.reserved > 0 ? t("doubt_BELOW_RESERVED") : undefined;
    if (await confirm({ title, text, action: t("none_left") })) {
      const body = { name: t("not_found"), items: [{ product_id: String(stock.product_id), quantity: 0 }] };
      await callOnce("POST", "/stocktakes/{stocktake_id}/shelves", { path: pathOf(stocktake), body });
      await reload();
    }
  }

  /** @param {Schema<"UncountedStock">} stock */
  const drawMark = (stock) =>
    isSpared(stock) && h("span", { class: "mark warn" }, t(stock.reserved > 0 ? "is_reserved" : "has_moved"));

  return list({
    label: t("uncounted"),
    rows,
    empty: h(Empty, { title: t("all_counted") }),
    summary: Boolean(rows.data?.length) && t("uncounted_hint"),
    keyOf: (stock) => String(stock.product_id),
    columns: [
      { title: goods("product"), isLong: true, cell: nameOf, note: (stock) => stock.sku },
      { title: t("status"), place: "mark", cell: drawMark },
      { title: t("in_stock"), isNumber: true, place: "figure", cell: (stock) => showUnits(stock.quantity, stock) },
      may("report_margins") && { title: t("value"), isNumber: true, cell: ({ value }) => (value ? money(value) : "–") },
      {
        title: t("none_left"),
        place: "action",
        cell: (stock) => isSpared(stock) && h(Action, { run: () => countNone(stock), class: "quiet" }, t("none_left")),
      },
    ],
  });
}
