// The till's orders: what waits to be handed over or paid, and a search for any other order.

import { OrderList } from "../../shared/orders/list.js";
import { daysOf, PeriodFields, periodNamed } from "../../shared/orders/period.js";
import { call, Refused } from "../../ui/api.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { useScanField } from "../scan/scan-field.js";
import { UnlistedReturn } from "./goods.js";
import { OrderPage } from "./order.js";

/** @import { Till } from "../till.js" */

const t = texts("orders");

const ORDER_ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const MAX_PRODUCTS = 100;

/** @param {string} orderId */
const linkTo = (orderId) => href("orders", orderId);

/** Routes: an order's id, `past`, `return`, or a text to search for. @param {{ till: Till, path: string[] }} props */
export function OrdersView({ till, path: [first = ""] }) {
  const [period, setPeriod] = useState(periodNamed("today"));
  if (ORDER_ID.test(first)) {
    return h("div", { class: "stack" }, h(OrderPage, { key: first, till, id: first }));
  }
  return h(
    "div",
    { class: "stack" },
    first === "return" ? h(UnlistedReturn, { till }) : h(Lists, { till, text: first, period, setPeriod }),
  );
}

/** @param {{ till: Till, text: string, period: import("../../shared/orders/period.js").Period, setPeriod: (period: import("../../shared/orders/period.js").Period) => void }} props */
function Lists({ till, text, period, setPeriod }) {
  useScanField(till, { label: t("find"), onText: (typed) => go("orders", typed) });
  /** @param {string} name @param {...string} parts */
  const link = (name, ...parts) =>
    h("a", { href: href("orders", ...parts), "aria-current": text === (parts[0] ?? "") ? "page" : undefined }, t(name));
  /** @param {"PAID" | "CONFIRMED"} status */
  const openOrders = (status) => [
    h("h2", null, t(`list_${status}`)),
    h(OrderList, {
      label: t(`list_${status}`),
      query: { status, sort: "oldest", location: till.namedLocation },
      isByPickup: true,
      linkTo,
      empty: h("p", { class: "soft" }, t(`none_${status}`)),
    }),
  ];
  const past = () => [
    h("div", { class: "toolbar" }, h(PeriodFields, { period, onChange: setPeriod })),
    h(OrderList, {
      label: t("past"),
      query: { ...daysOf(period), location: till.namedLocation },
      linkTo,
      empty: h(Empty, { title: t("none_in_period") }),
    }),
  ];
  return [
    h(
      "nav",
      { class: "pills", "aria-label": t("lists") },
      link("open"),
      link("past", "past"),
      till.mayAsk("return_without_order") && link("unlisted_return", "return"),
    ),
    text === ""
      ? [openOrders("PAID"), openOrders("CONFIRMED")]
      : text === "past"
        ? past()
        : h(Search, { key: text, text }),
  ];
}

/** Return what a request finds, or nothing if the store refuses the text. @template T @param {Promise<T>} request */
const unlessRefused = (request) =>
  request.catch((error) =>
    error instanceof Refused && [400, 404].includes(error.status) ? null : Promise.reject(error),
  );

/** Return the products that a code or some words name. @param {string} text */
async function findProducts(text) {
  const scanned = await unlessRefused(call("GET", "/products/scan", { query: { code: text } }));
  if (scanned) {
    return [scanned.product];
  }
  return (
    (await unlessRefused(call("GET", "/products", { query: { search: text, limit: MAX_PRODUCTS } })))?.products ?? []
  );
}

/** A receipt opens its order. Other text finds the orders of a buyer, and those with a product. @param {{ text: string }} props */
function Search({ text }) {
  const [period, setPeriod] = useState(periodNamed("days30"));
  const found = useLoad(async () => {
    const page = await unlessRefused(call("GET", "/orders", { query: { search: text, limit: 2 } }));
    const [order] = page?.orders ?? [];
    const plain = (/** @type {string} */ code) => code.toUpperCase().replace(/[^0-9A-Z]/g, "");
    if (page?.orders.length === 1 && plain(order.number) === plain(text)) {
      location.replace(linkTo(order.order_id));
      return undefined;
    }
    // A refused search, such as one that fits too many buyers, is sent again by the list, which shows the reason.
    return { hasOrders: !page || Boolean(order || page.next), products: await findProducts(text) };
  }, [text]);
  return loaded(found, ({ hasOrders, products }) => [
    !hasOrders && products.length === 0 && h(Empty, { title: t("none_found", { text }), text: t("none_found_text") }),
    hasOrders && [
      h("h2", null, t("found", { text })),
      h(OrderList, { label: t("found", { text }), query: { search: text }, linkTo, empty: null }),
    ],
    products.length > 0 && [
      h("h2", null, t("with_product", { name: products.length === 1 ? products[0].name : text })),
      h("div", { class: "toolbar" }, h(PeriodFields, { period, onChange: setPeriod })),
      h(OrderList, {
        label: t("with_product", { name: text }),
        query: daysOf(period),
        productIds: products.map((product) => product.product_id),
        linkTo,
        empty: h(Empty, { title: t("none_in_period") }),
      }),
    ],
  ]);
}
