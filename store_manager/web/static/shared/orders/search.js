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
const MAX_ORDERS = 100;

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
  // The store also finds the beginning of a code, but 40 or 4.00 does not mean every barcode that begins with 400.
  const isLikelyAmount = isWrittenAsMoney(text) || /^\d{1,4}$/.test(text);
  return (page?.products ?? []).filter(
    ({ name, category, options, sku, supplier_sku }) =>
      !isLikelyAmount || haveNumber([name, category, ...Object.values(options ?? {}), sku, supplier_sku], text),
  );
}

/** Tell whether one of these texts has exactly this number, as `Water 1,5 L` has 1.5. @param {unknown[]} labels @param {string} number */
function haveNumber(labels, number) {
  const withPoints = labels.join(" ").replaceAll(",", ".");
  return Boolean(withPoints.match(/\d+(\.\d+)?/g)?.includes(number.replace(",", ".")));
}

/** Digits alone may also be a receipt or the end of a phone number. @param {string} text */
const isWrittenAsMoney = (text) => Boolean(readAmount(text)) && /[.,$€£¥]/.test(text);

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
  const isMoney = isWrittenAsMoney(text);
  /** The store ignores punctuation, but 4.50 does not mean the buyers with the area code 450. @param {Schema<"OrderSummary">} order */
  const hasText = ({ number, reference, lines }) =>
    haveNumber([number, reference, ...lines.map((line) => line.note)], text);
  const found = useLoad(async () => {
    const limit = isMoney ? MAX_ORDERS : 2;
    const page = await unlessRefused(call("GET", "/orders", { query: { search: text, status, limit } }));
    const [order] = page?.orders ?? [];
    const plain = (/** @type {string} */ code) => code.toUpperCase().replace(/[^0-9A-Z]/g, "");
    if (opensReceipt && page?.orders.length === 1 && plain(order.number) === plain(text)) {
      location.replace(linkTo(order.order_id));
      return undefined;
    }
    // A refused search, such as one that fits too many buyers, is sent again by the list, which shows the reason.
    // An amount names no buyer, so its refusal is not shown.
    const hasOrders = isMoney ? page?.orders.some(hasText) : !page || Boolean(order || page.next);
    return { hasOrders, products: await findProducts(text) };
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
      !isMoney && tools && h("div", { class: "toolbar" }, tools),
      h(OrderList, {
        label: t("found", { text }),
        query: { search: text, status },
        keep: isMoney ? hasText : undefined,
        linkTo,
        empty: null,
      }),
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
