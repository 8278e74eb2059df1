// Prints the store's documents: receipts on this device's receipt printer if it has one, or through a hidden frame.

import { call, makePage, readPage, Unanswered, url } from "../../ui/api.js";
import { Action } from "../../ui/notice.js";
import { h, useId } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { PAPER_KEY, PAPERS, paper } from "../equipment/choices.js";
import { printDocument } from "../equipment/printer.js";

const t = texts("orders");

/** Print a page of the API. Throws `Unanswered` if it is no document. @param {string} path @param {object} [query] */
const print = (path, query) => printFrame({ src: url(path, { paper: paper(), ...query }) });

/** @param {{ src: string } | { srcdoc: string }} source */
async function printFrame(source) {
  document.getElementById("receipt")?.remove();
  const frame = Object.assign(document.createElement("iframe"), { id: "receipt", className: "unseen", tabIndex: -1 });
  frame.setAttribute("aria-hidden", "true");
  Object.assign(frame, source);
  await new Promise((resolve) => {
    frame.addEventListener("load", resolve);
    document.body.append(frame);
  });
  if (!frame.contentDocument?.querySelector("html[class^=paper-], link[href*=purchase-order]")) {
    throw new Unanswered();
  }
  const focused = /** @type {HTMLElement | null} */ (document.activeElement);
  frame.contentWindow?.print();
  focused?.focus();
}

/** @typedef {{entry?: number | undefined, buyer?: string, gift?: boolean}} ReceiptQuery */

/** Return a receipt for the receipt printer. @param {string} order_id @param {ReceiptQuery} [query] */
export const readReceipt = (order_id, query) => readPage(`/orders/${order_id}/receipt.html`, query);

/**
 * Print the receipt of a sale, or that of one of its payments or refunds. Throws what `explain` knows.
 * @param {string} order_id @param {number} [entry] @param {Omit<ReceiptQuery, "entry">} [options]
 */
export const printReceipt = (order_id, entry, options) =>
  printDocument(
    () => readReceipt(order_id, { entry, ...options }),
    async () => {
      // A frame can't tell why it failed, and can't ask for a sign-in.
      await call("GET", "/orders/{order_id}/receipt", { path: { order_id }, query: { entry } });
      await print(`/orders/${order_id}/receipt.html`, { entry, ...options });
    },
  );

/** Prints the receipt of a sale without its prices. @param {{orderId: string}} props */
export const GiftReceipt = ({ orderId }) =>
  h(
    Action,
    { class: "quiet", run: () => printReceipt(orderId, undefined, { gift: true }) },
    texts("equipment")("gift_receipt"),
  );

/** @param {string} card_id @param {string} payout_id */
export function printPayout(card_id, payout_id) {
  const path = `/gift-cards/${card_id}/payouts/${payout_id}/receipt.html`;
  return printDocument(
    () => readPage(path),
    async () => {
      await call("GET", "/gift-cards/{card_id}/payouts/{payout_id}/receipt", { path: { card_id, payout_id } });
      await print(path);
    },
  );
}

/** @param {string} user_id @param {string} payment_id */
export function printAccountPayment(user_id, payment_id) {
  const path = `/users/${user_id}/account/payments/${payment_id}/receipt.html`;
  return printDocument(
    () => readPage(path),
    () => readPage(path).then(() => print(path)),
  );
}

/** @param {string} user_id */
export async function printStatement(user_id) {
  await call("GET", "/users/{user_id}/account", { path: { user_id } });
  await print(`/users/${user_id}/account/statement.html`, { paper: null });
}

/** @param {string} purchase_order_id @param {string} lang */
export async function printPurchaseOrder(purchase_order_id, lang) {
  await call("GET", "/purchase-orders/{purchase_order_id}", { path: { purchase_order_id } });
  await print(`/purchase-orders/${purchase_order_id}/order.html`, { lang, paper: null });
}

/** @param {string} number @param {string} [lang] */
export async function printInvoice(number, lang) {
  await call("GET", "/invoices/{number}", { path: { number } });
  await print(`/invoices/${number}.html`, { lang, paper: null });
}

/** @param {object} basket */
export const printQuote = async (basket) => printFrame({ srcdoc: await makePage("/orders/quote.html", basket) });

/** @param {{onChosen?: () => void}} props */
export function PaperChoice({ onChosen }) {
  const id = useId();
  /** @param {Event} event */
  function onChange(event) {
    localStorage.setItem(PAPER_KEY, /** @type {HTMLSelectElement} */ (event.target).value);
    onChosen?.();
  }
  const options = PAPERS.map((value) => h("option", { value, selected: value === paper() }, t(`paper_${value}`)));
  return h(
    "div",
    { class: "field paper-choice" },
    h("label", { for: id }, t("paper")),
    h("select", { id, onChange }, options),
  );
}
