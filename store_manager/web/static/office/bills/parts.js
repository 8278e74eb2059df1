// What the pages of bills and deliveries share: their addresses, names and marks.

import { date, dayAndMonth, money, today } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"ListedBill">} Bill */
/** @typedef {Schema<"Delivery">} Delivery */

const t = texts("bills");

/** Bills are costs, so a role that may not see those gets none of their pages. @param {import("../../ui/schema.js").Operation} operation */
export const mayBill = (operation) => may(operation) && may("report_margins");

/** @param {{ supplier_id?: string | null, bill_id?: string | null }} bill */
export const billUrl = ({ supplier_id, bill_id }) => href("suppliers", String(supplier_id), "bills", String(bill_id));

/** Return the address of a new bill, or of the credit note for a return. @param {string} supplierId @param {Pick<Delivery, "kind" | "delivery_id">} [first] */
export function newBillUrl(supplierId, first) {
  const kind = first?.kind === "RETURN" ? "CREDIT_NOTE" : "BILL";
  const query = first ? `?${new URLSearchParams({ kind, delivery: first.delivery_id })}` : "";
  return href("suppliers", supplierId, "bills", "new") + query;
}

/** @param {Pick<Bill, "kind" | "number">} bill */
export const billName = ({ kind, number }) => t(`name_${kind}`, { number });

/** Return what the shop owes by a bill. A credit note is negative. @param {Bill} bill */
export const billTotal = ({ kind, total }) =>
  money(kind === "CREDIT_NOTE" && Number(total) ? `-${total}` : String(total));

/** Return the text and the colour of a bill's state. @param {Bill} bill */
export function stateOf({ kind, status, due_on }) {
  if (status !== "OPEN" || kind === "CREDIT_NOTE") {
    return [t(`${kind}_${status}`), status === "PAID" ? "good" : ""];
  }
  if (String(due_on) > today()) {
    return [t("due", { day: dayAndMonth(String(due_on)) }), ""];
  }
  return due_on === today() ? [t("due_today"), "warn"] : [t("overdue"), "bad"];
}

/** @param {string[]} state */
export const mark = ([text, colour]) => h("span", { class: `mark ${colour}` }, text);

/** @param {Delivery} delivery */
export const deliveryName = ({ kind, made_at }) => t(`on_${kind}`, { day: date(made_at) });

/** @param {Delivery} delivery */
export const deliveryNote = ({ number, note, products }) =>
  [number ?? t("without_order"), note, texts("consignments")("products", { count: products })]
    .filter(Boolean)
    .join(" · ");

/** Return what a delivery costs. A return is negative. @param {Delivery} delivery */
export function deliveryValue({ kind, value, is_estimated }) {
  const amount = money(kind === "RETURN" && Number(value) ? `-${value}` : String(value));
  return is_estimated ? t("about", { amount }) : amount;
}

/** Tell whether a delivery waits for its bill, or a return for its credit. @param {Delivery} delivery */
export const isUnmatched = ({ kind, bills, expected_credit }) =>
  kind === "RETURN" ? Number(expected_credit) > 0 : bills.length === 0;

/** @param {Delivery} delivery */
export function deliveryMark(delivery) {
  const { kind, bills, expected_credit } = delivery;
  if (kind !== "RETURN") {
    return mark(bills.length ? [t("billed"), "good"] : [t("not_billed"), ""]);
  }
  if (isUnmatched(delivery)) {
    return mark([t("expected", { amount: money(String(expected_credit)) }), "warn"]);
  }
  return bills.length > 0 && mark([t("credited"), "good"]);
}
