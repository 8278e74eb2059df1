// Prints the store's documents: receipts on this device's receipt printer if it has one, or through a hidden frame.

import { call, readPage, Unanswered, url } from "../../ui/api.js";
import { Action } from "../../ui/notice.js";
import { h, useId } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { PAPER_KEY, PAPERS, paper } from "../equipment/choices.js";
import { printDocument } from "../equipment/printer.js";

const t = texts("orders");

/** End a paper's main part with sentences that the server does not know. @param {HTMLElement} body @param {string[]} notes */
function addNotes(body, notes) {
  for (const textContent of notes) {
    body.querySelector("main")?.append(Object.assign(body.ownerDocument.createElement("p"), { textContent }));
  }
  return body;
}

/**
 * Print a page of the API. Throws `Unanswered` if it is no document.
 * @param {string} path @param {object} [query] @param {string[]} [notes]
 */
async function print(path, query, notes = []) {
  document.getElementById("receipt")?.remove();
  const frame = Object.assign(document.createElement("iframe"), { id: "receipt", className: "unseen", tabIndex: -1 });
  frame.setAttribute("aria-hidden", "true");
  frame.src = url(path, { paper: paper(), ...query });
  await new Promise((resolve) => {
    frame.addEventListener("load", resolve);
    document.body.append(frame);
  });
  if (!frame.contentDocument?.querySelector("html[class^=paper-]")) {
    throw new Unanswered();
  }
  addNotes(frame.contentDocument.body, notes);
  // The typeface of a paper may come later than the paper. If it fails, the device's own is printed.
  await frame.contentDocument.fonts.load("1em Inter").catch(() => {});
  const focused = /** @type {HTMLElement | null} */ (document.activeElement);
  frame.contentWindow?.print();
  focused?.focus();
}

/** @typedef {{entry?: number | undefined, buyer?: string, gift?: boolean, copy?: boolean | undefined}} ReceiptQuery */

/** What this page has printed. @type {Set<string>} */
const printed = new Set();

/** Print a paper, as a copy from the second time on. @param {string} key @param {(copy: true | undefined) => Promise<unknown>} printIt */
export async function printMarked(key, printIt) {
  await printIt(printed.has(key) || undefined);
  printed.add(key);
}

/** Return a receipt for the receipt printer. @param {string} order_id @param {ReceiptQuery} [query] */
export const readReceipt = (order_id, query) => readPage(`/orders/${order_id}/receipt.html`, query);

/** @param {string} key @param {string} path @param {ReceiptQuery} [query] @param {string[]} [notes] */
const printPaper = (key, path, query, notes = []) =>
  printMarked(key, (isPrinted) => {
    const marked = { ...query, copy: query?.copy || isPrinted };
    // A frame can't tell why it failed, and can't ask for a sign-in, so the page is read first.
    const read = async () => addNotes(await readPage(path, marked), notes);
    return printDocument(read, () => read().then(() => print(path, marked, notes)));
  });

/**
 * Print the receipt of a sale, or that of one of its payments or refunds. Throws what `explain` knows.
 * @param {string} order_id @param {number} [entry] @param {Omit<ReceiptQuery, "entry">} [options]
 * @param {string[]} [notes] Sentences to add, such as the code of a new gift card.
 */
export const printReceipt = (order_id, entry, options, notes) =>
  printPaper(
    `${order_id}${entry ?? ""}${options?.gift ?? ""}`,
    `/orders/${order_id}/receipt.html`,
    {
      entry,
      ...options,
    },
    notes,
  );

/** Print the slip of an open order. Each version has its own original. @param {string} order_id */
export const printOrder = (order_id, version = "") =>
  printPaper(`${order_id} slip ${version}`, `/orders/${order_id}/slip.html`);

/** Prints the receipt of a sale without its prices. @param {{orderId: string}} props */
export const GiftReceipt = ({ orderId }) =>
  h(
    Action,
    { class: "quiet", run: () => printReceipt(orderId, undefined, { gift: true }) },
    texts("equipment")("gift_receipt"),
  );

/** @param {string} card_id @param {string} payout_id */
export const printPayout = (card_id, payout_id) =>
  printPaper(payout_id, `/gift-cards/${card_id}/payouts/${payout_id}/receipt.html`);

/** @param {string} user_id @param {string} payment_id @param {true} [copy] */
export const printAccountPayment = (user_id, payment_id, copy) =>
  printPaper(payment_id, `/users/${user_id}/account/payments/${payment_id}/receipt.html`, { copy });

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

/** @param {string} quote_id @param {string} [lang] */
export async function printSavedQuote(quote_id, lang) {
  await call("GET", "/quotes/{quote_id}", { path: { quote_id } });
  await print(`/quotes/${quote_id}/quote.html`, { lang, paper: null });
}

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
