// Counts goods while the shop sells. Each count has its time, and the store adds the movements since then.

import { call } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { BATCH_TIMEOUT_MS, explainProblem, sendBatch } from "../goods/batches.js";
import { nameOf } from "../goods/catalogue.js";
import { MAX_BATCH_LINES } from "../goods/tally.js";
import { TallyView } from "../goods/tally-view.js";
import { parseUnits, showChange, showUnits } from "../goods/units.js";
import { tipList } from "../section.js";

/** @import { PlacedLine, Send } from "../goods/tally-view.js" */

const t = texts("stocktake");
const goods = texts("goods");

/** @param {PlacedLine} line */
const countOf = ({ product, typed, at, location, allowsShort }) => ({
  product_id: product.product_id,
  quantity: Number(parseUnits(typed, product)),
  location,
  counted_at: at,
  allow_short: allowsShort || undefined,
});

/** @type {Send} */
const send = (lines, reference, key, action_id) =>
  sendBatch("counts", { action_id, reference: reference.trim() || undefined, lines: lines.map(countOf) }, { key });

/** @param {PlacedLine[]} lines @param {boolean} allowsShort */
async function preview(lines, allowsShort) {
  const results = [];
  for (let start = 0; start < lines.length; start += MAX_BATCH_LINES) {
    const body = {
      lines: lines.slice(start, start + MAX_BATCH_LINES).map((line) => countOf({ ...line, allowsShort })),
    };
    const options = { query: { preview: true, with_differences: true }, timeoutMs: BATCH_TIMEOUT_MS, body };
    results.push(...(await call("POST", "/batches/counts", options)).lines);
  }
  return results.map(({ from, to, problem, difference }, index) => ({
    product: lines[index].product,
    // Units that were sold ahead are a stock below zero.
    before: difference ? Number(to?.quantity) - difference.quantity : Number(from?.quantity ?? 0),
    after: Number(to?.quantity ?? 0),
    difference,
    problem: /** @type {{ code: string } | null} */ (problem),
    allowsShort,
  }));
}

/** Return the lines that would change a stock, or be refused. @param {PlacedLine[]} lines */
async function findDifferences(lines) {
  const rows = await preview(lines, false);
  const belowReserved = lines.filter((_, index) => rows[index].problem?.code === "COUNT_BELOW_RESERVED");
  const short = await preview(belowReserved, true);
  return rows
    .map((row) => short.find((one) => one.product === row.product && !one.problem) ?? row)
    .filter(({ before, after, problem }) => problem || before !== after);
}

/** Show what the counts would change, and ask whether to book them. @param {PlacedLine[]} lines */
async function review(lines) {
  const rows = await findDifferences(lines);
  const matching = lines.length - rows.length;
  const differences = table({
    label: t("differences"),
    rows,
    columns: [
      {
        title: goods("product"),
        cell: ({ product, problem, allowsShort, difference }) => [
          h(
            "div",
            { class: "named" },
            nameOf(product),
            difference && h("span", { class: "soft small" }, t(`as_${difference.booked_as}`)),
          ),
          allowsShort && h("span", { class: "failure" }, t("below_reserved")),
          problem && h("span", { class: "failure" }, explainProblem(problem)),
        ],
      },
      { title: t("in_stock"), isNumber: true, cell: (row) => !row.problem && showUnits(row.before, row.product) },
      {
        title: goods("difference"),
        isNumber: true,
        cell: (row) => !row.problem && h("strong", null, showChange(row.after - row.before, row.product)),
      },
      {
        title: t("afterwards"),
        isNumber: true,
        isWide: true,
        cell: (row) => !row.problem && showUnits(row.after, row.product),
      },
      rows.some((row) => row.difference?.value) && {
        title: t("value"),
        isNumber: true,
        cell: ({ difference }) => difference && (difference.value === null ? "–" : money(difference.value)),
      },
    ],
  });
  const isConfirmed = await confirm({
    title: rows.length > 0 ? t("differing", { count: rows.length }) : t("no_difference"),
    text: matching > 0 ? t("matching", { count: matching }) : undefined,
    content: rows.length > 0 && differences,
    cancel: t("count_again"),
    action: t("book"),
  });
  return isConfirmed ? rows.filter((row) => row.allowsShort).map((row) => row.product.product_id) : null;
}

export function View() {
  const tips = tipList([
    ["sales", t("tip_sales")],
    ["stock", t("tip_all_units")],
    ["check", t("tip_uncounted")],
  ]);
  return h(TallyView, { area: "stocktake", send, review, tips });
}
