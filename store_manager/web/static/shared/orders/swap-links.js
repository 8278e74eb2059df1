// Leads from each order of a swap or an exchange to the other, and says what these have left of an order.

import { call } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { sum } from "../amounts.js";
import { decimalOf, statusMark, unitsOf } from "./labels.js";

/** @import { Order } from "./refunds.js" */

const t = texts("orders");

/**
 * Return an order's total without the units that were cancelled or swapped. A till of 1.5.0 has stored no `returns`.
 * @param {{ total: string, returns?: { kind: string, refund: string }[] }} order
 */
export const worthOf = ({ total, returns = [] }) =>
  decimalOf(unitsOf(total) - sum(returns.filter(({ kind }) => kind === "GIVEN_UP").map((one) => unitsOf(one.refund))));

/** Return the refunds without those that have paid for other orders. A server of 1.5.0 names none. @param {Order} order */
export const givenBack = ({ paid_back, carried_over = "0" }) => unitsOf(paid_back) - unitsOf(carried_over);

/** @param {{ order: Order, view: string }} props */
export function SwapLinks({ order, view }) {
  const linked = new Map(order.entries.map((entry) => [entry.linked_order_id, entry]));
  const links = [...linked].flatMap(([id, { kind, purpose, linked_order_number: number }]) =>
    id ? h(SwapLink, { key: id, id, view, label: t(`link_${purpose}_${kind}`, { number: String(number) }) }) : [],
  );
  return links.length > 0 && h("div", { class: "swap-links" }, links);
}

/** It is plain text until the other order is found. @param {{ id: string, label: string, view: string }} props */
function SwapLink({ id, label, view }) {
  const other = useLoad(() => call("GET", "/orders/{order_id}", { path: { order_id: id }, quiet: true }), [id]).data;
  return other ? h("a", { href: href(view, id) }, label, " ", statusMark(other)) : h("p", null, label);
}
