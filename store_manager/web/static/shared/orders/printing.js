// Prints the store's documents through a hidden frame; receipts on the paper that was chosen on this device.

import { call, Unanswered, url } from "../../ui/api.js";
import { h, useId } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

const t = texts("orders");

const PAPER_KEY = "store-manager.paper";
const PAPERS = ["80mm", "58mm", "a4"];

export const paper = () => PAPERS.find((one) => one === localStorage.getItem(PAPER_KEY)) ?? PAPERS[0];

/** Print a page of the API. Throws `Unanswered` if it is no document. @param {string} path @param {object} [query] */
async function print(path, query) {
  document.getElementById("receipt")?.remove();
  const frame = Object.assign(document.createElement("iframe"), { id: "receipt", className: "unseen", tabIndex: -1 });
  frame.setAttribute("aria-hidden", "true");
  frame.src = url(path, { paper: paper(), ...query });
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

/**
 * Print the receipt of a sale, or that of one of its payments or refunds. Throws `Refused` or `Unanswered`.
 * @param {string} order_id @param {number} [entry] @param {string} [buyer] The name for the buyer line.
 */
export async function printReceipt(order_id, entry, buyer) {
  // A frame can't tell why it failed, and can't ask for a sign-in.
  await call("GET", "/orders/{order_id}/receipt", { path: { order_id }, query: { entry } });
  await print(`/orders/${order_id}/receipt.html`, { entry, buyer });
}

/** @param {string} card_id @param {string} payout_id */
export async function printPayout(card_id, payout_id) {
  await call("GET", "/gift-cards/{card_id}/payouts/{payout_id}/receipt", { path: { card_id, payout_id } });
  await print(`/gift-cards/${card_id}/payouts/${payout_id}/receipt.html`);
}

/** @param {string} purchase_order_id @param {string} lang */
export async function printPurchaseOrder(purchase_order_id, lang) {
  await call("GET", "/purchase-orders/{purchase_order_id}", { path: { purchase_order_id } });
  await print(`/purchase-orders/${purchase_order_id}/order.html`, { lang, paper: null });
}

export function PaperChoice() {
  const id = useId();
  /** @param {Event} event */
  const onChange = (event) => localStorage.setItem(PAPER_KEY, /** @type {HTMLSelectElement} */ (event.target).value);
  const options = PAPERS.map((value) => h("option", { value, selected: value === paper() }, t(`paper_${value}`)));
  return h(
    "div",
    { class: "field paper-choice" },
    h("label", { for: id }, t("paper")),
    h("select", { id, onChange }, options),
  );
}
