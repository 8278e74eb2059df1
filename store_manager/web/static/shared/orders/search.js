// Finds sales by a number, a buyer, a product or an amount, at the till and in the back office.

import { call, Refused } from "../../ui/api.js";
import { money, parseMoney } from "../../ui/formats.js";
import { usePages } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h, useLayoutEffect, useMemo, useState } from "../../ui/preact.js";
import { shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { hasSold } from "./labels.js";
import { orderList } from "./list.js";
import { daysOf, periodNamed, readPeriod } from "./period.js";
import { PeriodChip } from "./period-chip.js";

/** @import { Order, OrderQuery } from "./list.js" */
/** @typedef {OrderQuery["status"]} Status */
/** @typedef {{ from: string, to: string }} Days */

const t = texts("orders");

const MAX_PRODUCTS = 100;
const MAX_ORDERS = 100;

/** Where an amount or a product is looked for at first. */
export const USUAL_PERIOD = "days30";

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
    ({ name, category, brand, tags, options, sku, supplier_sku }) =>
      !isLikelyAmount ||
      haveNumber([name, category, brand, ...(tags ?? []), ...Object.values(options ?? {}), sku, supplier_sku], text),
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

/** Tell whether an order's total is this amount, also as cash rounds it. @param {Order} order @param {number} amount */
function hasAmount({ lines, total, refunded }, amount) {
  const [exact, coin] = [Number(hasSold({ lines }) ? total : refunded), Number(shop()?.cash_step)];
  return exact === amount || (coin > 0 && Math.abs(Math.round(exact / coin) * coin - amount) < 1e-6);
}

/** The orders that the store finds by a number, a buyer or a note, on any day. @param {string} text @param {Status} status */
function useNamedOrders(text, status) {
  /** The store ignores punctuation, but 4.50 does not mean the buyers with the area code 450. @param {Order} order */
  const hasText = ({ number, reference, lines }) =>
    haveNumber([number, reference, ...lines.map((line) => line.note)], text);
  return usePages(
    async (cursor) => {
      if (!text) {
        return { rows: [] };
      }
      const query = { search: text, status, cursor };
      if (!isWrittenAsMoney(text)) {
        const { orders, next } = await call("GET", "/orders", { query: { ...query, limit: 25 } });
        return { rows: orders, next };
      }
      // An amount names no buyer. So a refusal is not shown, and the buyers' orders are not read to their end.
      const page = await unlessRefused(call("GET", "/orders", { query: { ...query, limit: MAX_ORDERS } }));
      const rows = page?.orders.filter(hasText) ?? [];
      return { rows, next: cursor || rows.length > 0 ? page?.next : null };
    },
    [text, status],
  );
}

/** The orders with an amount or a product. Each order of the period is read for that. @param {string} text @param {Status} status @param {Days} days */
function useOrdersWith(text, status, days) {
  const amount = readAmount(text);
  const meant = useMemo(() => ({ products: /** @type {{ product_id: string, name: string }[]} */ ([]) }), [text]);
  /** @param {Order} order */
  const fits = (order) =>
    (amount && hasAmount(order, Math.abs(Number(amount)))) ||
    order.lines.some((line) => meant.products.some((product) => product.product_id === line.product_id));
  const pages = usePages(
    async (cursor) => {
      if (text && !cursor) {
        meant.products = await findProducts(text);
      }
      if (!amount && meant.products.length === 0) {
        return { rows: [] };
      }
      const { orders, next } = await call("GET", "/orders", { query: { ...days, status, limit: MAX_ORDERS, cursor } });
      return { rows: orders.filter(fits), next };
    },
    [text, status, days.from, days.to],
  );
  const name = meant.products.length === 1 ? meant.products[0].name : text;
  const titles = [
    amount && t("with_amount", { amount: money(amount) }),
    meant.products.length > 0 && t("with_product", { name }),
  ];
  return { pages, titles: titles.filter(Boolean) };
}

/**
 * Return the parts of a list of the orders that a text finds. Those that it names come first, and `named` has them.
 * @param {string} text Without one, nothing is read.
 * @param {{ value: string, initial: string, onChange: (value: string) => void }} period Where amounts and products are looked for.
 * @param {Status} [status]
 */
export function useOrderSearch(text, period, status) {
  const named = useNamedOrders(text, status);
  const days = daysOf(readPeriod(period.value, period.initial) ?? periodNamed(USUAL_PERIOD));
  const { pages: others, titles } = useOrdersWith(text, status, days);
  const both = [named, others];
  const orders = [...new Map(both.flatMap(({ data }) => data ?? []).map((one) => [one.order_id, one])).values()];
  const isLoading = both.some((pages) => pages.isLoading);
  return {
    named: named.data ?? [],
    /** Whether `GET /orders?search=` gives exactly those. */
    isNamed: Boolean(named.data?.length) && !isWrittenAsMoney(text),
    rows: {
      data: orders.length === 0 && isLoading ? undefined : orders,
      isLoading,
      error: named.error ?? others.error,
      reload: async () => void (await Promise.all(both.map((pages) => pages.reload()))),
      hasMore: named.hasMore || others.hasMore,
      loadMore: named.hasMore ? named.loadMore : others.loadMore,
    },
    chip: titles.length > 0 && h(PeriodChip, period),
    summary: [...(named.data?.length ? [t("found", { text })] : []), ...titles].join(" · "),
    noMatch: { title: t("none_found", { text }), text: t(titles.length > 0 ? "none_in_period" : "none_found_text") },
  };
}

/** The till's search. The number of an order leads to it at once. @param {{ text: string, linkTo: (orderId: string) => string }} props */
export function OrderSearch({ text, linkTo }) {
  const [value, onChange] = useState(USUAL_PERIOD);
  const { named, rows, chip, summary, noMatch } = useOrderSearch(text, { value, initial: USUAL_PERIOD, onChange });
  const plain = (/** @type {string} */ code) => code.toUpperCase().replace(/[^0-9A-Z]/g, "");
  const receiptId = named.length === 1 && plain(named[0].number) === plain(text) && named[0].order_id;
  useLayoutEffect(() => void (receiptId && location.replace(linkTo(receiptId))), [receiptId]);
  const label = t("found", { text });
  return !receiptId && orderList({ label, query: {}, rows, chips: chip, summary, linkTo, empty: h(Empty, noMatch) });
}
