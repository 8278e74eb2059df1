// Issues, prints, mails and saves the invoice and the credit notes of an order. Only a shop with an address has them.

import { call, callOnce, downloadFile, Refused } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { Mistake } from "../ui/errors.js";
import { Field, Form, useForm } from "../ui/form.js";
import { money } from "../ui/formats.js";
import { loaded, useLoad } from "../ui/loading.js";
import { Action } from "../ui/notice.js";
import { h, useState } from "../ui/preact.js";
import { may, shop } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { addressOfCustomer, MailButton, mayMail } from "./mail.js";
import { printInvoice } from "./orders/printing.js";

/** @import { Schema } from "../ui/api.js" */
/** @import { Values } from "../ui/form.js" */
/** @typedef {Schema<"Invoice">} Invoice */
/** @typedef {Schema<"Order">} Order */

const t = texts("invoices");

export const ADDRESS = /** @type {const} */ (["street", "postcode", "city", "country"]);
export const DETAILS = /** @type {const} */ ([...ADDRESS, "tax_number", "business_number"]);
const LENGTHS = { street: 200, postcode: 20, city: 100, country: 2, tax_number: 40, business_number: 200 };

export const usesInvoices = () => Boolean(shop()?.street);

/** Return the fields of a buyer or the shop. @param {boolean} needsAddress */
export const detailFields = (needsAddress) =>
  DETAILS.map((name, index) =>
    h(Field, {
      name,
      label: t(name),
      maxLength: LENGTHS[name],
      required: needsAddress && index < ADDRESS.length,
      ...(name === "country" && { hint: t("country_hint") }),
    }),
  );

/** Throw a `Mistake` unless the country, if there is one, is the code of a country. @param {Values} values */
export function checkCountry({ country }) {
  const names = new Intl.DisplayNames("en", { type: "region", fallback: "none" });
  if (country && (!/^[a-z]{2}$/i.test(country) || /^uk$/i.test(country) || !names.of(country.toUpperCase()))) {
    throw new Mistake(t("not_a_country", { country }));
  }
}

/** @param {Invoice} invoice */
export const titleOf = ({ kind, number }) => t(kind, { number });

/** What can be done with an issued invoice. @param {{ invoice: Invoice, lang?: string }} props */
export function InvoiceButtons({ invoice, lang }) {
  const { number, order_id } = invoice;
  const findAddress = async () =>
    addressOfCustomer((await call("GET", "/orders/{order_id}", { path: { order_id } })).user_id);
  /** @param {string} name */
  const look = (name) => ({ class: "quiet", "aria-label": `${t(name)} ${number}` });
  return h(
    "div",
    { class: "buttons" },
    h(Action, { ...look("print"), run: () => printInvoice(number, lang) }, t("print")),
    mayMail("mail_invoice") &&
      h(MailButton, {
        ...look("mail"),
        label: t("mail"),
        findAddress,
        send: (body) => callOnce("POST", "/invoices/{number}/mails", { path: { number }, body }),
      }),
    invoice.has_xml && h(Action, { ...look("xml"), run: () => downloadFile(`/invoices/${number}.xml`) }, t("xml")),
  );
}

/** Opens the invoices of an order. @param {{ orderId: string }} props */
export function InvoiceButton({ orderId }) {
  const [isOpen, setOpen] = useState(false);
  return [
    usesInvoices() &&
      may("list_invoices") &&
      h(
        "button",
        { type: "button", class: "quiet", "aria-label": t("of_sale"), onClick: () => setOpen(true) },
        t("invoice"),
      ),
    isOpen && h(InvoiceDialog, { order_id: orderId, onClose: () => setOpen(false) }),
  ];
}

/** Return the first entry of each refund of goods: the entries of one refund have the same time. @param {Order} order */
function listRefunds({ entries, history }) {
  const wasSold = history.some(({ status }) => status === "PAID" || status === "FULFILLED");
  const refunds = wasSold ? entries.filter(({ kind }) => kind === "REFUND") : [];
  return refunds.filter((one, index) => one.at !== refunds[index - 1]?.at);
}

/** @param {{ order_id: string, onClose: () => void }} props */
function InvoiceDialog({ order_id, onClose }) {
  const language = useForm({ lang: shop()?.language });
  const load = useLoad(async () => {
    const [order, { invoices }] = await Promise.all([
      call("GET", "/orders/{order_id}", { path: { order_id } }),
      call("GET", "/invoices", { query: { order_id, limit: 100 } }),
    ]);
    const path = { user_id: String(order.user_id) };
    const needsCustomer = order.user_id && invoices.length === 0;
    const customer = needsCustomer ? await call("GET", "/users/{user_id}", { path }).catch(() => null) : null;
    return { order, customer, invoices: invoices.reverse() };
  }, [order_id]);

  /** @param {Schema<"InvoiceNew">} body */
  async function issue(body) {
    try {
      await call("POST", "/orders/{order_id}/invoices", { path: { order_id }, body });
    } catch (error) {
      if (error instanceof Refused && error.code === "INVOICE_DETAILS_MISSING") {
        const names = error.problem.errors?.map(({ param }) => t(param.split(".")[1])).join(", ");
        throw new Mistake(t("shop_lacks", { names }));
      }
      throw error;
    }
    await load.reload();
  }

  /** @param {Event} event */
  const onChange = (event) => language.set({ lang: /** @type {HTMLSelectElement} */ (event.target).value });
  const languages = ["en", "fr"].map((value) => h("option", { value }, texts("mails")(`language_${value}`)));
  const { lang } = language.values;
  return h(
    Dialog,
    { title: t("invoice"), onClose },
    loaded(load, ({ order, customer, invoices }) => {
      if (invoices.length === 0) {
        return may("issue_invoice") ? h(BuyerForm, { customer, issue, onClose }) : h("p", null, t("none"));
      }
      const open = listRefunds(order).filter(({ number }) => !invoices.some(({ entry }) => entry === number));
      return h(
        "div",
        { class: "stack" },
        invoices.map((invoice) => [
          h("p", null, h("strong", null, titleOf(invoice)), ` · ${invoice.buyer.name} · ${money(invoice.total)}`),
          h(InvoiceButtons, { invoice, lang }),
        ]),
        may("issue_invoice") &&
          open.map(({ number }) =>
            h(Action, { key: number, run: () => issue({ entry: number }) }, t("issue_credit_note", { number })),
          ),
        h("label", { class: "field" }, t("print_language"), h("select", { value: lang, onChange }, languages)),
        h("div", { class: "buttons" }, h("button", { type: "button", onClick: onClose }, t("done"))),
      );
    }),
  );
}

/** @param {{ customer: Schema<"User"> | null, issue: (body: Schema<"InvoiceNew">) => Promise<void>, onClose: () => void }} props */
function BuyerForm({ customer, issue, onClose }) {
  const form = useForm({ ...customer, country: customer?.country ?? shop()?.country });
  /** @param {Values} values */
  function onSubmit(values) {
    checkCountry(values);
    return issue({ buyer: Object.fromEntries(["name", ...DETAILS].map((name) => [name, values[name]])) });
  }
  return h(
    Form,
    { form, submit: t("issue"), onSubmit, onCancel: onClose },
    h("p", { class: "soft" }, t("never_changes")),
    h(Field, { name: "name", label: t("name"), required: true, maxLength: 200 }),
    detailFields(true),
  );
}
