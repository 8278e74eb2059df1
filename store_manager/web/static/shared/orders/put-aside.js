// Says for whom to put the goods aside that have just arrived.

import { inform } from "../../ui/dialog.js";
import { Action } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { useMails } from "../mail.js";
import { phoneLink, ReadyMail, useCustomer } from "./contact.js";
import { locationMark, nameUnits } from "./labels.js";
import { printOrder } from "./printing.js";
import { readinessMark } from "./readiness.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {{ put_aside?: Schema<"PutAside">[] | null }} Arrival The response to an arrival of goods. */

const t = texts("put-aside");

/**
 * Return the orders of several arrivals, each once with all its units. The last response knows whether it waits.
 * @param {Arrival[]} arrivals
 */
export function joinOrders(arrivals) {
  /** @type {Map<string, Schema<"PutAside">>} */
  const joined = new Map();
  for (const order of arrivals.flatMap((arrival) => arrival.put_aside ?? [])) {
    joined.set(order.order_id, { ...order, items: [...(joined.get(order.order_id)?.items ?? []), ...order.items] });
  }
  return [...joined.values()];
}

/** Null stands for orders that the store could not read. @param {Arrival} arrival */
const hasNews = ({ put_aside }) => put_aside !== undefined;

/** Open a dialog if orders waited for these goods. @param {Arrival} arrival */
export function announceOrders(arrival) {
  if (hasNews(arrival)) {
    inform({ title: t("title"), content: drawOrders([arrival], true), action: t("done") });
  }
}

/** The same as a part of a page. @param {Arrival[]} arrivals */
export const putAside = (arrivals) =>
  arrivals.some(hasNews) &&
  h("div", { class: "put-aside-part" }, h("h2", { class: "put-aside-title" }, t("title")), drawOrders(arrivals));

/** @param {Arrival[]} arrivals @param {boolean} inDialog */
function drawOrders(arrivals, inDialog = false) {
  const orders = joinOrders(arrivals).map((order) => h(OneOrder, { key: order.order_id, order }));
  return [
    arrivals.some((arrival) => arrival.put_aside === null) && h("p", { role: "status" }, t("unknown")),
    // The list takes the focus, so that the Enter of the next scan neither calls anybody nor closes the dialog.
    orders.length > 0 && h("ul", { class: "put-aside", ...(inDialog && { tabIndex: -1, autofocus: true }) }, orders),
  ];
}

/** @param {{ order: Schema<"PutAside"> }} props */
function OneOrder({ order }) {
  const { order_id, number, waiting, customer_name, customer_phone, items } = order;
  const customer = useCustomer(waiting ? null : order.user_id);
  const mails = useMails(order_id);
  const title = texts("orders")("order_number", { number });
  const name = customer_name ?? texts("orders")(order.user_id ? "customer" : "no_customer");
  const link = may("make_sale") ? h("a", { href: pageUrl("/counter") + href("orders", order_id) }, title) : title;
  return h(
    "li",
    { class: "put-aside-order" },
    h(
      "div",
      null,
      h("div", { class: "put-aside-for" }, name, readinessMark(waiting), locationMark(order)),
      h("div", null, items.map((item) => nameUnits(item, item.quantity)).join(", ")),
      h("div", { class: "put-aside-links" }, phoneLink(customer_phone), link),
      mails.list,
    ),
    h(
      "div",
      { class: "buttons" },
      may("print_order") && h(Action, { class: "quiet", run: () => printOrder(order_id, "put aside") }, t("slip")),
      !waiting && h(ReadyMail, { order, customer, onSent: mails.reload }),
    ),
  );
}
