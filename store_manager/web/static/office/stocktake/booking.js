// Ends a stocktake: asks what becomes of the uncounted stock, and books.

import { call } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { BATCH_TIMEOUT_MS } from "../goods/batches.js";
import { nameCell } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";
import { isSpared, pathOf, readDifferences, readUncounted } from "./review.js";
import { hasUnsavedShelf } from "./shelf-draft.js";
import { describeDifferences, describeZeroed, showTotal } from "./totals.js";

/** @import { Stocktake } from "./review.js" */

const t = texts("stocktake");
const MAX_SHOWN = 5;

/** Return the first uncounted stocks, and whether more may follow. @param {Stocktake} stocktake */
async function findUncounted(stocktake) {
  let page = await readUncounted(stocktake);
  const rows = page.rows;
  while (page.next && rows.length <= MAX_SHOWN) {
    page = await readUncounted(stocktake, page.next);
    rows.push(...page.rows);
  }
  return { rows, hasMore: Boolean(page.next) };
}

/** Return a page of the stocks that a booking may set to zero. @param {Stocktake} stocktake @param {string} [cursor] */
async function readZeroed(stocktake, cursor) {
  const { rows, next } = await readUncounted(stocktake, cursor);
  return { rows: rows.filter((stock) => !isSpared(stock)), next };
}

/** Return whether to set the uncounted stock to zero, or null to book nothing. @param {Stocktake} stocktake */
export async function askToBook(stocktake) {
  if (hasUnsavedShelf(pathOf(stocktake).stocktake_id)) {
    throw new Mistake(t("save_first"));
  }
  const { rows, hasMore } = await findUncounted(stocktake);
  let zeroes = false;
  const choice = h("input", {
    type: "checkbox",
    onChange: (event) => {
      zeroes = event.currentTarget.checked;
    },
  });
  const examples = table({
    label: t("uncounted"),
    rows: rows.slice(0, MAX_SHOWN),
    columns: [
      { title: texts("goods")("product"), cell: (stock) => nameCell(stock) },
      {
        title: t("status"),
        hasHiddenTitle: true,
        cell: (stock) => isSpared(stock) && h("span", { class: "mark warn" }, t("stays")),
      },
      { title: t("in_stock"), isNumber: true, cell: (stock) => showUnits(stock.quantity, stock) },
    ],
  });
  const mayZero = hasMore || !rows.every(isSpared);
  const zeroedValue = showTotal((cursor) => readZeroed(stocktake, cursor), describeZeroed);
  const differences = showTotal((cursor) => readDifferences(stocktake, cursor), describeDifferences);
  const uncounted = [
    h("p", null, h("strong", null, t(hasMore ? "many_uncounted" : "some_uncounted", { count: rows.length }))),
    examples,
    rows.length > MAX_SHOWN && h("p", { class: "soft" }, t("see_uncounted")),
    mayZero && h("label", { class: "check" }, choice, t("zero_uncounted")),
    h("p", { class: "soft" }, mayZero && may("report_margins") && [zeroedValue, " "], t("zero_hint")),
  ];
  const isConfirmed = await confirm({
    title: t("book_question"),
    text: t("book_text", { count: stocktake.shelves }),
    content: [
      may("list_stocktake_differences") && h("p", { role: "status" }, h("strong", null, differences)),
      rows.length > 0 ? uncounted : h("p", null, t("all_counted")),
    ],
    cancel: t("count_on"),
    action: t("book"),
  });
  return isConfirmed ? zeroes : null;
}

/**
 * Book a stocktake, or go on with that. A large one takes several requests, and `onProgress` hears of each.
 * @param {Stocktake} stocktake @param {boolean} zero_uncounted @param {() => Promise<void>} onProgress
 */
export async function book(stocktake, zero_uncounted, onProgress) {
  const options = {
    path: pathOf(stocktake),
    version: stocktake.version,
    body: { zero_uncounted, allow_short: may("adjust_stock") },
    timeoutMs: BATCH_TIMEOUT_MS,
  };
  let status;
  do {
    ({ status } = await call("POST", "/stocktakes/{stocktake_id}/booking", options).finally(onProgress));
  } while (status === "BOOKING");
}
