// A list of orders, at the till and in the back office.

import { call } from "../../ui/api.js";
import { dateTime, money } from "../../ui/formats.js";
import { usePages } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { CustomerName, locationMark, nameUnits, statusMark } from "./labels.js";
import { showPickup } from "./pickup.js";
import { isOpen, readinessMark } from "./readiness.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Options } from "../../ui/schema.js" */
/** @typedef {NonNullable<Options<"GET", "/orders">["query"]>} OrderQuery */

const t = texts("orders");

const MAX_NAMED_LINES = 3;

/**
 * @param {object} props
 * @param {string} props.label
 * @param {OrderQuery} props.query
 * @param {(order: Schema<"OrderSummary">) => boolean} [props.keep] What `label` names. It reads every order, so set a period.
 * @param {boolean} [props.isByPickup] Whether the orders with a pick-up time come first, the earliest on top.
 * @param {(orderId: string) => string} props.linkTo
 * @param {ComponentChildren} props.empty
 */
export function OrderList({ label, query, keep, isByPickup, linkTo, empty }) {
  const pages = usePages(
    async (cursor) => {
      const { orders, next } = await call("GET", "/orders", {
        query: { limit: keep || isByPickup ? 100 : 25, ...query, cursor },
      });
      return { rows: keep ? orders.filter(keep) : orders, next };
    },
    [JSON.stringify([query, label])],
  );
  return pagedTable({
    label,
    pages: isByPickup ? { ...pages, data: pages.data?.slice().sort(byPickup) } : pages,
    empty,
    keyOf: (order) => order.order_id,
    columns: [
      { title: t("order"), cell: (order) => describe(order, linkTo(order.order_id), !query.location) },
      { title: t("placed"), isWide: true, cell: (order) => h("span", { class: "number" }, dateTime(order.created_at)) },
      { title: t("total"), isNumber: true, cell: (order) => [h("div", null, totalOf(order)), markOf(order)] },
    ],
  });
}

/** @param {Schema<"OrderSummary">} one @param {Schema<"OrderSummary">} other */
const byPickup = (one, other) => (one.pickup_at ?? "9").localeCompare(other.pickup_at ?? "9");

/** After a deposit, less than the total is to be paid. @param {Schema<"OrderSummary">} order */
const markOf = (order) =>
  order.status === "CONFIRMED" && Number(order.paid) > 0 && order.due
    ? h("span", { class: "mark warn" }, t("rest_due", { due: money(order.due, order.currency) }))
    : statusMark(order);

/** A return without an order has only a refund. @param {Schema<"OrderSummary">} order */
const totalOf = (order) => money(order.lines.length ? order.total : `-${order.refunded}`, order.currency);

/** @param {Schema<"OrderSummary">} order @param {string} href @param {boolean} showsLocation */
function describe(order, href, showsLocation) {
  const { number, pickup_at, status, created_at, location, waiting } = order;
  const customer = h(CustomerName, { id: order.user_id, name: order.customer_name });
  const lines = order.lines.filter((line) => !line.given_up || line.given_up < line.quantity);
  const named = lines
    .slice(0, MAX_NAMED_LINES)
    .map((line) => nameUnits(line, line.quantity - (line.given_up ?? 0)) + (line.note ? ` (${line.note})` : ""));
  return h(
    "div",
    { class: "order-summary" },
    h(
      "span",
      null,
      h("a", { href, class: "order-link" }, h("strong", null, number), " ", customer),
      " ",
      showsLocation && locationMark({ location }),
      isOpen({ status }) && [" ", readinessMark(waiting)],
    ),
    h("span", { class: "soft small" }, named.join(", "), lines.length > named.length && ", …"),
    h("span", { class: "soft small narrow-only" }, dateTime(created_at)),
    isOpen({ status }) &&
      pickup_at &&
      h("span", { class: "small" }, t("pickup_at", { time: showPickup(pickup_at, location) })),
  );
}
