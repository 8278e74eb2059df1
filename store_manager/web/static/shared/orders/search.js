// Finds sales by a number, a buyer, a product or an amount, at the till and in the back office.

import { call, Refused } from "../../ui/api.js";
import { money, parseMoney } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { OrderList } from "./list.js";
import { daysOf, PeriodFields, periodNamed } from "./period.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("orders");

const MAX_PRODUCTS = 100;
/** Such an amount names no buyer: 4.50 is not the area code 450. A longer one may be a reference, as 2027.15 is. */
const PRICE_WITH_CENTS = /^\D*\d{1,3}[.,]\d\d?\D*$/;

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
  const page = await unlessRefused(call("GET", "/products", { query: { search: text, limit: MAX_PRODUCTS } }));
  // The store also finds the beginning of a barcode, but 4.00 does not mean every barcode that begins with 400.
  return (page?.products ?? []).filter((product) => !readAmount(text) || mentions(product, text));
}

/** Tell whether a product has a number as it was typed, such as a size. @param {Schema<"Product">} product @param {string} number */
function mentions({ name, category, options, sku, supplier_sku }, number) {
  const plain = (/** @type {string} */ text) => text.replace(/\s/g, "").replaceAll(",", ".");
  const labels = [name, category, ...Object.values(options ?? {}), sku, supplier_sku];
  return labels.some((label) => plain(String(label ?? "")).includes(plain(number)));
}

/** Return the amount that a text is. Seven digits or more in a row are a barcode or a phone number. @param {string} text */
const readAmount = (text) => (text.replace(/[.,]\d+/, "").replace(/\D/g, "").length < 7 ? parseMoney(text) : null);

/** Tell whether an order's total is this amount, also as cash rounds it. @param {Schema<"OrderSummary">} order @param {number} amount */
function hasAmount({ lines, total, refunded }, amount) {
  const [exact, coin] = [Number(lines.length ? total : refunded), Number(shop()?.cash_step)];
  return exact === amount || (coin > 0 && Math.abs(Math.round(exact / coin) * coin - amount) < 1e-6);
}

/**
 * With `opensReceipt`, the number of an order leads to it at once. `tools` stand above the orders that the store itself finds.
 * @param {{ text: string, linkTo: (orderId: string) => string, status?: import("./list.js").OrderQuery["status"], opensReceipt?: boolean, tools?: import("../../ui/preact.js").ComponentChildren }} props
 */
export function OrderSearch({ text, linkTo, status, opensReceipt, tools }) {
  const [period, setPeriod] = useState(periodNamed("days30"));
  const amount = readAmount(text);
  const found = useLoad(async () => {
    if (amount && PRICE_WITH_CENTS.test(text)) {
      return { hasOrders: false, products: await findProducts(text) };
    }
    const page = await unlessRefused(call("GET", "/orders", { query: { search: text, status, limit: 2 } }));
    const [order] = page?.orders ?? [];
    const plain = (/** @type {string} */ code) => code.toUpperCase().replace(/[^0-9A-Z]/g, "");
    if (opensReceipt && page?.orders.length === 1 && plain(order.number) === plain(text)) {
      location.replace(linkTo(order.order_id));
      return undefined;
    }
    // A refused search, such as one that fits too many buyers, is sent again by the list, which shows the reason.
    return { hasOrders: !page || Boolean(order || page.next), products: await findProducts(text) };
  }, [text, status]);
  /** @param {string} label @param {(order: Schema<"OrderSummary">) => boolean} keep */
  const inPeriod = (label, keep) => [
    h("h2", null, label),
    h(OrderList, {
      label,
      query: { ...daysOf(period), status },
      keep,
      linkTo,
      empty: h("p", null, t("none_in_period")),
    }),
  ];
  return loaded(found, ({ hasOrders, products }) => [
    hasOrders && [
      h("h2", null, t("found", { text })),
      tools && h("div", { class: "toolbar" }, tools),
      h(OrderList, { label: t("found", { text }), query: { search: text, status }, linkTo, empty: null }),
    ],
    amount || products.length > 0
      ? h("div", { class: "toolbar" }, h(PeriodFields, { period, onChange: setPeriod }))
      : !hasOrders && h(Empty, { title: t("none_found", { text }), text: t("none_found_text") }),
    amount && inPeriod(t("with_amount", { amount: money(amount) }), (one) => hasAmount(one, Math.abs(Number(amount)))),
    products.length > 0 &&
      inPeriod(t("with_product", { name: products.length === 1 ? products[0].name : text }), ({ lines }) =>
        lines.some((line) => products.some((product) => product.product_id === line.product_id)),
      ),
  ]);
}
