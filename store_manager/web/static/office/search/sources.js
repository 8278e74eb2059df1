// What the search asks the server, and how each kind of record reads as a result.

import { pricedAt } from "../../shared/at-location.js";
import { inStyleOrder } from "../../shared/families.js";
import { priceText } from "../../shared/measures.js";
import { orderTitle } from "../../shared/orders/labels.js";
import { isOpen } from "../../shared/orders/readiness.js";
import { hasWords } from "../../shared/plain-text.js";
import { describeQuote, quoteTitle } from "../../shared/quotes.js";
import { call, Refused } from "../../ui/api.js";
import { date, dateTime, money } from "../../ui/formats.js";
import { currentLocation, MAIN, worksAt } from "../../ui/locations.js";
import { href } from "../../ui/routes.js";
import { may, shop } from "../../ui/session.js";
import { tillName } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { nameOf, salePriceOf } from "../goods/catalogue.js";
import { thumbnail } from "../products/cells.js";
import { viewNamed } from "../views.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Operation } from "../../ui/schema.js" */
/** @import { Product } from "../goods/catalogue.js" */
/**
 * @typedef {object} Result
 * @property {string} address
 * @property {string} title
 * @property {string} [note] Its second line.
 * @property {string} [amount]
 * @property {import("../../ui/preact.js").ComponentChildren} [picture] It stands in place of its group's icon.
 * @property {boolean} [isExact] The text is its code or number.
 */
/** @typedef {{ results: Result[], hasMore?: boolean }} Found */
/**
 * @typedef {object} Source
 * @property {string} name That of the view which lists its records, and of the text which is its title.
 * @property {import("../icons.js").IconName} icon
 * @property {Operation[]} needs
 * @property {(text: string) => Promise<Found>} find
 */

export const MAX_RESULTS = 4;
/** The API searches for no longer text. It reads a longer barcode. */
const MAX_SEARCH_LENGTH = 100;
/** Fewer letters begin the names of too many customers to search their sales. */
const MIN_NAME_LENGTH = 3;
/** With more tills, people put a till's name before the number. */
const MAX_ASKED_TILLS = 8;
const RECEIPT_NUMBER = /^[1-9]\d{0,5}$/;
const INVOICE_NUMBER = /\b(\d{4})[-/ ](\d\d)[-/ ](?:(R\d{10})[-/ ])?(\d{1,9})\b/i;

/** @type {Found} */
const NOTHING = { results: [] };

/** @param {...(string | false | null | undefined)} parts */
const joined = (...parts) => parts.filter(Boolean).join(" · ");

/** Return what a request finds, or null if it is refused with one of these statuses. @template T @param {Promise<T>} request @param {number[]} statuses */
const unlessRefused = (request, statuses) =>
  request.catch((error) =>
    error instanceof Refused && statuses.includes(error.status) ? null : Promise.reject(error),
  );

/** @param {string} text */
const searchFor = (text) => ({ query: { search: text, limit: MAX_RESULTS }, quiet: true });

/** @param {string} text */
const isSearchable = (text) => text.length <= MAX_SEARCH_LENGTH;

/** @param {Product} product @returns {Result} */
function describeProduct(product) {
  const priced = pricedAt(product, currentLocation());
  const price = salePriceOf(priced) ?? priced.price;
  return {
    address: href("products", product.product_id),
    title: nameOf(product),
    picture: thumbnail({ name: product.name, products: [product] }),
    note: joined(product.sku, product.category),
    amount: product.open_price ? "" : priceText(price, product.unit ?? undefined, product.price_per ?? 1),
  };
}

/** The product with this barcode, SKU or scale label comes first. @type {Source["find"]} */
async function findProducts(text) {
  const [scan, page] = await Promise.all([
    may("scan_product")
      ? unlessRefused(call("GET", "/products/scan", { query: { code: text }, quiet: true }), [404])
      : null,
    isSearchable(text) ? call("GET", "/products", searchFor(text)) : null,
  ]);
  const exact = scan ? [{ ...describeProduct(scan.product), isExact: true }] : [];
  const others = (page?.products ?? []).filter((one) => one.product_id !== scan?.product.product_id);
  return {
    results: [...exact, ...inStyleOrder(others, (one) => one).map(describeProduct)],
    hasMore: Boolean(page?.next),
  };
}

/** A kit is found by its name or its barcode, which a scanner may begin with a zero. @type {Source["find"]} */
async function findKits(text) {
  const { promotions } = await call("GET", "/promotions", { quiet: true });
  const withoutZeros = (/** @type {string} */ code) => plainNumber(code).replace(/^0+/, "");
  const results = promotions.flatMap(({ promotion_id, name, barcode, price }) => {
    const isExact = Boolean(barcode) && withoutZeros(barcode ?? "") === withoutZeros(text);
    const kit = {
      address: href("promotions", promotion_id),
      title: name,
      note: barcode ?? "",
      amount: money(price ?? 0),
    };
    return barcode && (isExact || hasWords(text, [name])) ? [{ ...kit, isExact }] : [];
  });
  return { results };
}

/** Return who has paid a debt with this reference. @param {string} text */
async function findPayers(text) {
  const { users } = await call("GET", "/users", { query: { payment_reference: text }, quiet: true });
  return users;
}

/** @type {Source["find"]} */
async function findCustomers(text) {
  const [{ users, next }, payers] = await Promise.all([call("GET", "/users", searchFor(text)), findPayers(text)]);
  const others = users.filter((user) => !payers.some((payer) => payer.user_id === user.user_id));
  const results = [...payers, ...others].map(({ user_id, name, phone, email }, place) => ({
    address: href("customers", user_id),
    title: name ?? texts("orders")("erased_customer"),
    picture: avatar({ name }),
    note: place < payers.length ? texts("search")("paid_with", { reference: text }) : joined(phone, email),
  }));
  return { results, hasMore: Boolean(next) };
}

/** @param {string} number */
const plainNumber = (number) => number.toUpperCase().replace(/[^\p{L}\p{N}]/gu, "");

/** @param {Schema<"OrderSummary">} order @param {string} text @param {string} [receipt] @returns {Result} */
function describeOrder(order, text, receipt) {
  const { order_id, number, status, lines, total, refunded, currency } = order;
  const showsStatus = isOpen(order) || status === "CANCELLED";
  return {
    address: href("sales", order_id),
    title: orderTitle(order),
    note: joined(
      receipt,
      showsStatus && texts("orders")(`status_${status}`),
      order.customer_name,
      dateTime(order.created_at),
    ),
    amount: money(lines.length > 0 ? total : `-${refunded}`, currency),
    isExact: plainNumber(number) === plainNumber(text),
  };
}

/** Each till numbers its own receipts. @param {string} text @returns {Promise<Result[]>} */
async function findReceipts(text) {
  const tills = RECEIPT_NUMBER.test(text) ? (shop()?.tills ?? []).filter((one) => worksAt(one.location ?? MAIN)) : [];
  const found = await Promise.all(
    (tills.length <= MAX_ASKED_TILLS ? tills : []).map(async ({ till }) => {
      const { orders } = await call("GET", "/orders", { query: { till, receipt_number: Number(text) }, quiet: true });
      const receipt = texts("search")("receipt", { number: text, till: tillName(till) });
      return orders.map((order) => describeOrder(order, text, receipt));
    }),
  );
  return found.flat();
}

/** A receipt comes first, or the sales of customers with such a phone number would crowd it out. @type {Source["find"]} */
async function findSales(text) {
  if (text.length < MIN_NAME_LENGTH && !/\d/.test(text)) {
    return NOTHING;
  }
  const receipts = await findReceipts(text);
  const page = await unlessRefused(call("GET", "/orders", searchFor(text)), receipts.length > 0 ? [400] : []);
  const others = (page?.orders ?? [])
    .map((order) => describeOrder(order, text))
    .filter(({ address }) => !receipts.some((receipt) => receipt.address === address));
  return { results: [...receipts, ...others], hasMore: Boolean(page?.next) };
}

/** An invoice of another location is refused, and is then not the caller's to see. @type {Source["find"]} */
async function findInvoices(text) {
  const number = text.match(INVOICE_NUMBER)?.slice(1).filter(Boolean).join("-");
  const invoice =
    number && (await unlessRefused(call("GET", "/invoices/{number}", { path: { number }, quiet: true }), [403, 404]));
  if (!invoice) {
    return NOTHING;
  }
  const result = {
    address: href("invoices", invoice.number),
    title: texts("invoices")(invoice.kind, { number: invoice.number }),
    note: joined(invoice.buyer.name, date(invoice.issued_on)),
    amount: money(invoice.kind === "INVOICE" ? invoice.total : `-${invoice.total}`, invoice.currency),
    isExact: true,
  };
  return { results: [result] };
}

/** @type {Source["find"]} */
async function findQuotes(text) {
  const isAsked = text.length >= MIN_NAME_LENGTH;
  // Too many customers may match.
  const page = isAsked ? await unlessRefused(call("GET", "/quotes", searchFor(text)), [400]) : null;
  const results = (page?.quotes ?? []).map((quote) => ({
    address: href("quotes", quote.quote_id),
    title: quoteTitle(quote),
    note: joined(quote.customer_name, describeQuote(quote)),
    amount: money(quote.total, quote.currency),
    isExact: plainNumber(quote.number) === plainNumber(text),
  }));
  return { results, hasMore: Boolean(page?.next) };
}

/** @type {Source["find"]} */
async function findSuppliers(text) {
  const { suppliers, next } = await call("GET", "/suppliers", searchFor(text));
  const results = suppliers.map(({ supplier_id, name, contact, phone, email }) => ({
    address: href("suppliers", supplier_id),
    title: name,
    picture: avatar({ name }),
    note: joined(contact, phone, email),
  }));
  return { results, hasMore: Boolean(next) };
}

/** @param {Source["find"]} find @returns {Source["find"]} */
const unlessTooLong = (find) => async (text) => (isSearchable(text) ? find(text) : NOTHING);

/** In the order of their groups. @type {Source[]} */
const SOURCES = [
  { name: "products", icon: "products", needs: ["list_products"], find: findProducts },
  { name: "promotions", icon: "gift", needs: ["list_promotions"], find: findKits },
  { name: "customers", icon: "customers", needs: ["list_users"], find: unlessTooLong(findCustomers) },
  { name: "sales", icon: "sales", needs: ["list_orders"], find: unlessTooLong(findSales) },
  { name: "quotes", icon: "file", needs: ["list_quotes"], find: unlessTooLong(findQuotes) },
  { name: "invoices", icon: "file", needs: ["get_invoice"], find: findInvoices },
  { name: "suppliers", icon: "stock", needs: ["list_suppliers"], find: unlessTooLong(findSuppliers) },
];

/** Return the sources that the caller may ask, and whose records the caller may open. */
export const allowedSources = () => SOURCES.filter(({ name, needs }) => viewNamed(name) && needs.every(may));
