// One invoice or credit note: what is due, its sales, and the documents that correct it.

import { cancelInvoice, InvoiceButtons, noteOf, paymentMark, signedTotal, titleOf } from "../../shared/invoices.js";
import { moneyOf, unitsOf } from "../../shared/orders/labels.js";
import { printInvoice } from "../../shared/orders/printing.js";
import { call } from "../../ui/api.js";
import { date, money } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { isChain, locationName } from "../../ui/locations.js";
import { Action } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { columns, factList, loadedRecord, RecordPage } from "../record.js";
import { Section } from "../section.js";
import { PayInvoice, takesPayment } from "./payment.js";

/** @import { Invoice } from "../../shared/invoices.js" */

const t = texts("invoices");

/** @param {{ number: string }} props */
export function OneInvoice({ number }) {
  const load = useLoad(() => call("GET", "/invoices/{number}", { path: { number } }), [number]);
  const back = [href("invoices"), t("title")];
  return loadedRecord(load, back, (invoice) => {
    const isPayable = takesPayment(invoice);
    const stands = !invoice.is_cancellation && invoice.payment_status !== "CANCELLED";
    const cancel = stands && may("cancel_invoice") && (() => cancelInvoice(invoice).then(load.reload));
    return h(
      RecordPage,
      {
        back,
        title: titleOf(invoice),
        marks: paymentMark(invoice),
        note: [invoice.buyer.name, date(invoice.issued_on), noteOf(invoice)].filter(Boolean).join(" · "),
        actions: [
          h(Action, { class: isPayable ? "quiet" : "", run: () => printInvoice(invoice.number) }, t("print")),
          isPayable && h(PayInvoice, { invoice, reload: load.reload }),
        ],
        menu: h(InvoiceButtons, { invoice, cancel, hasPrint: false }),
        figures: figuresOf(invoice),
      },
      columns([salesOf(invoice), h(Corrections, { invoice })], detailsOf(invoice)),
    );
  });
}

/** @param {Invoice} invoice */
function figuresOf(invoice) {
  const { amount_due, amount_overdue, currency, due_on } = invoice;
  const isDue = Number(amount_due) > 0;
  const settled = unitsOf(invoice.total) - unitsOf(amount_due);
  const note = Number(amount_overdue) > 0 && texts("records")("overdue", { amount: money(amount_overdue, currency) });
  return [
    { label: t("total"), value: signedTotal(invoice) },
    isDue && settled > 0n && { label: t("settled"), value: moneyOf(settled), note: t("settled_note") },
    isDue && { label: t("amount_due"), value: money(amount_due, currency), note, isAlarming: true },
    isDue && due_on !== null && { label: t("due_on"), value: date(due_on) },
  ];
}

/** @param {Invoice} invoice */
const salesOf = ({ sales, currency }) =>
  h(
    Section,
    { title: t("sales", { count: sales.length }) },
    list({
      label: t("sales", { count: sales.length }),
      rows: sales,
      empty: null,
      keyOf: (sale) => sale.order_id,
      linkTo: (sale) => href("sales", sale.order_id),
      columns: saleColumns(currency),
    }),
  );

/**
 * @param {string} [currency]
 * @returns {import("../../ui/list/list.js").Column<Pick<Invoice["sales"][0], "order_number" | "order_reference" | "booked_on" | "total">>[]}
 */
export const saleColumns = (currency) => [
  {
    title: t("sale"),
    isLong: true,
    cell: (sale) => t("sale_numbered", { number: sale.order_number }),
    note: (sale) => sale.order_reference,
  },
  { title: t("issued_on"), place: "note", cell: (sale) => date(sale.booked_on) },
  { title: t("total"), isNumber: true, place: "figure", cell: (sale) => money(sale.total, currency) },
];

/** Draws nothing for a document that no other one corrects. @param {{ invoice: Invoice }} props */
function Corrections({ invoice: { number, payment_status } }) {
  const rows = usePages(
    async (cursor) => {
      const { invoices, next } = await call("GET", "/invoices", { query: { corrects: number, cursor } });
      return { rows: invoices, next };
    },
    [number, payment_status],
  );
  const listed = list({
    label: t("corrections"),
    rows,
    empty: null,
    keyOf: (one) => one.number,
    linkTo: (one) => href("invoices", one.number),
    columns: [
      { title: t("invoice"), isLong: true, cell: titleOf, note: noteOf },
      { title: t("issued_on"), place: "note", cell: (one) => date(one.issued_on) },
      { title: t("status"), place: "mark", cell: (one) => paymentMark(one) },
      { title: t("total"), isNumber: true, place: "figure", cell: signedTotal },
    ],
  });
  return Boolean(rows.data?.length || rows.error) && h(Section, { title: t("corrections") }, listed);
}

/** @param {Invoice} invoice */
const detailsOf = ({ user_id, buyer, buyer_order_number, corrects, location, issued_by }) =>
  h(
    Section,
    { title: texts("records")("details") },
    factList([
      [
        t("customer"),
        user_id && may("get_user") ? h("a", { href: href("customers", user_id) }, buyer.name) : buyer.name,
      ],
      [
        texts("customers")("address"),
        [buyer.street, buyer.postcode?.toUpperCase(), buyer.city].filter(Boolean).join(", "),
      ],
      [t("buyer_order_number"), buyer_order_number],
      [t("corrects"), corrects && h("a", { href: href("invoices", corrects) }, corrects)],
      [texts("ui")("location"), isChain() && locationName(location)],
      [t("issued_by"), signedBy(issued_by)],
    ]),
  );
