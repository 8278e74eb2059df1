// One invoice for a customer's sales on account of one month.

import { BuyerForm, explainMissingDetails, findLastInvoice, titleOf } from "../../shared/invoices.js";
import { moneyOf, unitsOf } from "../../shared/orders/labels.js";
import { call, callOnce, Refused } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { money } from "../../ui/formats.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { locationName } from "../../ui/locations.js";
import { Action, Empty, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { hasText, texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { loadedRecord, RecordPage } from "../record.js";
import { total } from "../reports/parts.js";
import { invoicesOf } from "./list.js";
import { keepAfterRefusal } from "./misfits.js";
import { nameMonth } from "./months.js";
import { saleColumns } from "./one.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"UninvoicedSale">} Sale */

const t = texts("invoices");

const MAX_SALES = 100;

/** Return all sales of a month that wait for an invoice, oldest first. @param {string} user_id @param {string} month */
async function readSales(user_id, month) {
  /** @type {Sale[]} */
  const sales = [];
  /** @type {string | undefined} */
  let cursor;
  do {
    const query = { month, cursor, limit: MAX_SALES };
    const page = await call("GET", "/users/{user_id}/account/uninvoiced-sales", { path: { user_id }, query });
    sales.push(...page.sales);
    cursor = page.next ?? undefined;
  } while (cursor);
  return sales.reverse();
}

/** Return what the invoice's form begins with. @param {Schema<"User">} customer @param {string} order_id The first sale. */
async function readBasis(customer, order_id) {
  const [order, { invoices }] = await Promise.all([
    call("GET", "/orders/{order_id}", { path: { order_id } }),
    call("GET", "/invoices", { query: { order_id, limit: 1 } }),
  ]);
  const [wrong] = invoices;
  return { order, wrong, last: wrong ? undefined : await findLastInvoice(customer) };
}

/** @param {{ userId: string, month: string }} props */
export function NewInvoice({ userId, month }) {
  const load = useLoad(async () => {
    const path = { user_id: userId };
    const [customer, sales] = await Promise.all([call("GET", "/users/{user_id}", { path }), readSales(userId, month)]);
    return { customer, sales };
  }, []);
  return loadedRecord(load, [href("invoices"), t("title")], (data) => h(Choice, { ...data, month }));
}

/** @param {{ customer: Schema<"User">, sales: Sale[], month: string }} props */
function Choice({ customer, sales, month }) {
  const { user_id } = customer;
  const locations = [...new Set(sales.map((sale) => sale.location))];
  /** @param {string} location */
  const salesAt = (location) => sales.filter((sale) => sale.location === location);
  /** @param {string} location */
  const usualChoice = (location) => new Set(idsOf(salesAt(location).slice(0, MAX_SALES)));
  const [location, setLocation] = useState(locations[0]);
  const [selected, select] = useState(usualChoice(location));
  const [basis, setBasis] = useState(/** @type {Awaited<ReturnType<typeof readBasis>> | null} */ (null));
  const offered = salesAt(location);
  const chosen = offered.filter((sale) => selected.has(sale.order_id));
  const sold = total(chosen, (sale) => sale.total);
  const sum = money(sold);
  const paid = unitsOf(sold) - unitsOf(total(chosen, (sale) => sale.on_account));
  const refunded = total(chosen, (sale) => sale.refunded);
  const summary = `${t("sales", { count: chosen.length })} · ${sum}`;

  async function review() {
    if (chosen.length === 0 || chosen.length > MAX_SALES) {
      throw new Mistake(t("choose_sales", { most: MAX_SALES }));
    }
    setBasis(await readBasis(customer, chosen[0].order_id));
  }

  /** A sale that the store refuses leaves the choice, so that the next tap invoices the others. @param {unknown} error @returns {never} */
  function leaveOutRefused(error) {
    const { order_id, order_number, reason } = error instanceof Refused ? error.problem : {};
    const name = `left_out_${error instanceof Refused && error.code === "INVOICE_EXISTS" ? "INVOICED" : reason}`;
    if (!order_id || chosen.length === 1 || !hasText("invoices", name)) {
      return explainMissingDetails(error);
    }
    const kept = keepAfterRefusal(idsOf(chosen), order_id, reason);
    select(new Set(kept));
    const outcome = t(kept.length < chosen.length - 1 ? "left_out_with_later" : "left_out");
    throw new Mistake(`${t(name, { number: order_number })} ${outcome}`);
  }

  /** @param {Omit<Schema<"InvoiceNew">, "entry">} details */
  async function issue(details) {
    const request = { path: { user_id }, body: { ...details, order_ids: idsOf(chosen) } };
    const invoice = await callOnce("POST", "/users/{user_id}/account/invoices", request).catch(leaveOutRefused);
    const others = sales.length - chosen.length;
    notify([t("issued", { title: titleOf(invoice) }), others > 0 ? t("others_wait", { count: others }) : ""].join(" "));
    go("invoices", invoice.number);
  }

  /** @param {string} code */
  function changeLocation(code) {
    setLocation(code);
    select(usualChoice(code));
  }

  const onClose = () => setBasis(null);
  const options = locations.map((code) => [code, locationName(code)]);
  const [name, day, amount] = saleColumns();
  return h(
    RecordPage,
    {
      back: [href("customers", user_id), customer.name ?? t("customer")],
      title: t("new"),
      note: nameMonth(month),
      actions: sales.length > 0 && h(Action, { run: review }, t("continue")),
      figures:
        sales.length > 0
          ? [
              { label: t("total"), value: sum, note: t("sales", { count: chosen.length }) },
              paid > 0n && { label: t("paid_already"), value: moneyOf(paid) },
              Number(refunded) > 0 && { label: t("refunded"), value: money(refunded), note: t("gets_credit_notes") },
            ]
          : [],
    },
    list({
      label: t("uninvoiced"),
      rows: offered,
      keyOf: (sale) => sale.order_id,
      linkTo: (sale) => href("sales", sale.order_id),
      chips:
        locations.length > 1 &&
        h(Chip, { label: texts("ui")("location"), options, value: location, onChange: changeLocation }),
      selection: {
        selected,
        select,
        idsOf: (sale) => [sale.order_id],
        nameOf: (sale) => sale.order_number,
        allIds: idsOf(offered),
      },
      empty: h(Empty, { title: t("none_waiting") }, linkButton(invoicesOf(user_id), t("title"), true)),
      columns: [
        name,
        day,
        Number(total(offered, (sale) => sale.refunded)) > 0 && {
          title: t("refunded"),
          isNumber: true,
          cell: (sale) => Number(sale.refunded) > 0 && money(sale.refunded),
        },
        amount,
      ],
    }),
    basis &&
      h(
        Dialog,
        { title: `${t("invoice")} · ${summary}`, onClose },
        h(BuyerForm, { ...basis, customer, issue, onClose }),
      ),
  );
}

/** @param {Sale[]} sales */
const idsOf = (sales) => sales.map((sale) => sale.order_id);
