// A supplier's electronic invoice: its heading, one table of its lines with their products, and its totals.

import { date, money, number, preciseMoney } from "../../ui/formats.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { hasText, texts } from "../../ui/texts.js";
import { usePictured } from "../goods/thumbnails.js";
import { icon } from "../icons.js";
import { MAX_SHOWN_ROWS } from "./batches.js";
import { describeMatch, likelyAnswers, RowDialog, useSuggestions } from "./matching.js";
import { describeRefusal, describeValues, rowOf } from "./rows.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Outcomes, Sheet } from "./batches.js" */
/** @import { Item, OnAnswer } from "./matching.js" */
/** @typedef {Schema<"SupplierInvoice">} Invoice A role that may not see costs gets none of its amounts. */
/** @typedef {Schema<"SupplierInvoiceLine">} Line */

const t = texts("import");

/** @param {{ invoice: Invoice, children?: ComponentChildren }} props `children` name the supplier. */
export function InvoiceHeading({ invoice, children }) {
  const title = texts("invoices")(invoice.is_credit ? "CREDIT_NOTE" : "INVOICE", { number: invoice.number });
  return h(
    "div",
    { class: "invoice-heading" },
    h("div", null, children, h("div", { class: "soft" }, `${title} · ${date(invoice.day)}`)),
    amounts(invoice.total === null ? { net: invoice.net } : { total: invoice.total }),
  );
}

/** @param {Record<string, string | null>} byName */
function amounts(byName) {
  const shown = Object.entries(byName).flatMap(([name, amount]) =>
    amount === null ? [] : [h("dt", null, t(`invoice_${name}`)), h("dd", null, money(amount))],
  );
  return shown.length > 0 && h("dl", { class: "invoice-amounts" }, shown);
}

/** @param {Line} line */
const quantityOf = ({ quantity, unit }) =>
  hasText("import", `billed_${unit}_other`)
    ? t(`billed_${unit}`, { count: quantity })
    : `${number(quantity)} ${unit === "each" ? "" : unit}`.trim();

/** @param {Line} line */
const priceOf = ({ amount, quantity }) => (amount !== null && quantity ? preciseMoney(Number(amount) / quantity) : "");

/** @param {{ invoice: Invoice, sheet: Sheet, outcomes: Outcomes, supplier?: string | null, onAnswer?: OnAnswer }} props */
export function InvoiceLines({ invoice, sheet, outcomes, supplier, onAnswer }) {
  const [asked, setAsked] = useState(/** @type {Item | null} */ (null));
  const suggest = useSuggestions();
  const pictured = usePictured();
  const { charges, net, total } = invoice;
  const items = new Map(sheet.items.map((one) => [one.row, one]));
  const wrong = new Map(sheet.wrong.map((one) => [rowOf(one.cell), one]));
  const skipped = new Map(sheet.skipped.map((one) => [one.row, one]));

  /** @param {number} row */
  function showOutcome(row) {
    const [item, fault, skip] = [items.get(row), wrong.get(row), skipped.get(row)];
    // A delivery for a purchase order has one outcome for all its lines.
    const changes = outcomes.changed.filter((one) => one.row === row && sheet.batch !== "arrivals");
    const found = item?.product && [
      describeMatch(item.product, item.case_size, item.name),
      ...changes.map((one) => describeValues(sheet, one)),
    ];
    return [
      found &&
        h(
          "div",
          { class: "soft small line-facts" },
          found.filter(Boolean).map((fact) => [h("span", null, fact), " "]),
        ),
      skip && h("div", { class: "soft small" }, t("line_skipped", { why: skip.message })),
      fault &&
        (fault.reason === "no_such_product"
          ? h("span", { class: "open-line mark warn" }, t("unknown_product"))
          : h("div", { class: "open-line small" }, fault.message)),
    ];
  }

  /** @param {string} action @param {number} row @param {() => unknown} run */
  const button = (action, row, run) =>
    h(Action, { key: action, class: "quiet", run, "aria-label": t("for_row", { action, row }) }, action);

  /** Return the buttons that answer a line's question in one tap, or else the one that opens it. @param {number} row @param {OnAnswer} answer */
  function listAnswers(row, answer) {
    const item = items.get(row);
    if (!item) {
      return wrong.has(row) ? [button(t("leave_row_out"), row, () => answer(row, { product: null }))] : [];
    }
    const [product] = item.reason === "no_such_product" ? suggest(item.name) : [];
    const answers = [
      product && button(t("take_suggestion", { name: product.name }), row, () => answer(row, { product })),
      ...likelyAnswers(item, answer),
    ].filter(Boolean);
    const needsChoice = answers.length === 0 && item.status === "open" && !item.product;
    return needsChoice ? [button(t("choose_product"), row, () => setAsked(item))] : answers;
  }

  /** @param {Line} line */
  function itemCell(line) {
    const answers = onAnswer ? listAnswers(line.row, onAnswer) : [];
    const item = items.get(line.row);
    const name = line.name || item?.code || "";
    return pictured({ product_id: item?.product?.product_id, name }, [
      h("div", { class: "entry-name" }, name),
      h("div", { class: "line-outcome" }, showOutcome(line.row), answers),
    ]);
  }

  /** @param {Line} line */
  const amountCell = (line) => [
    net !== null && money(line.amount ?? 0),
    h("div", { class: "soft small narrow" }, [quantityOf(line), priceOf(line)].filter(Boolean).join(" × ")),
  ];

  /** @param {Line} line */
  function changeCell({ row }) {
    const item = items.get(row);
    const label = t("for_row", { action: t("change_match"), row });
    return (
      item &&
      h("button", { type: "button", class: "bare", "aria-label": label, onClick: () => setAsked(item) }, icon("pencil"))
    );
  }

  // Of a very long invoice, the later lines are shown only while they wait for an answer.
  const rows = invoice.lines.filter(({ row }) => row <= MAX_SHOWN_ROWS || wrong.has(row)).slice(0, 2 * MAX_SHOWN_ROWS);
  return [
    outcomes.refused.map(
      (row) => row.problem && h(Notice, { kind: "bad" }, describeRefusal(sheet, row, row.problem)[1]),
    ),
    h(
      "div",
      { class: "invoice-lines" },
      table({
        label: t("invoice_lines"),
        rows,
        keyOf: (line) => String(line.row),
        columns: [
          { title: texts("orders")("item"), cell: itemCell },
          { title: t("field_quantity"), isNumber: true, isWide: true, cell: quantityOf },
          net !== null && { title: t("field_price"), isNumber: true, isWide: true, cell: priceOf },
          { title: texts("orders")("amount"), hasHiddenTitle: net === null, isNumber: true, cell: amountCell },
          Boolean(onAnswer) && { title: t("change_match"), hasHiddenTitle: true, cell: changeCell },
        ],
      }),
      invoice.lines.length > rows.length &&
        h("p", { class: "soft" }, t("further", { count: invoice.lines.length - rows.length })),
      amounts({ charges: Number(charges) ? charges : null, net, total }),
    ),
    net !== null &&
      Number(sheet.left_out) !== 0 &&
      h("p", { class: "soft" }, t("total_left_out", { amount: money(sheet.left_out) })),
    asked && onAnswer && h(RowDialog, { sheet, item: asked, supplier, onAnswer, onClose: () => setAsked(null) }),
  ];
}
