// What the customer owes for the basket. The page adds up prices, but only the store can compute taxes.

import { call, get, ROOT, Unanswered } from "../shop/calling.js";
import { say } from "../ring/texts.js";
import { basket } from "./basket.js";
import { totalOf } from "./money.js";
import { explain } from "./session.js";

const PLACE = `${ROOT}/counter/taxes`;
const RETRY_MS = 2000;

/** The newest request for a quote: its `body` as text, and later its `total` or a `problem`. */
let quote = null;
let changed = () => {};

/** Read whether the shop has taxes. Without a connection, what was read last still applies. */
export async function readShop() {
  const shop = await get("/shop").catch(() => null);
  const taxes = shop?.taxes.length ? (shop.prices_include_tax ? "included" : "added") : "";
  if (shop && taxes !== (localStorage.getItem(PLACE) ?? "")) {
    localStorage.setItem(PLACE, taxes);
    changed();
  }
}

async function ask(request) {
  try {
    request.total = (await call("POST", "/orders/quote", { body: JSON.parse(request.body) })).total;
    request.problem = null;
  } catch (error) {
    request.problem = explain(error);
    if (error instanceof Unanswered || error.status === 401) {
      setTimeout(() => request === quote && ask(request), RETRY_MS);
    }
  }
  changed();
}

/** Return the basket's `total` if it is known, and otherwise any `problem`. `isQuoted` means that the store computed it. */
export function totalOfBasket() {
  const { lines, customer, order } = basket.content;
  const taxes = localStorage.getItem(PLACE);
  // A customer may be exempt from the taxes that the prices include.
  if (!lines.length || !(taxes === "added" || (taxes === "included" && customer))) {
    quote = null;
    return { total: totalOf(lines) };
  }
  if (order) {
    return { problem: say("total_after_saving") }; // the order has its own rates and discounts
  }
  const items = lines.map(({ product_id, quantity }) => ({ product_id, quantity }));
  const body = JSON.stringify({ items, user_id: customer?.user_id });
  if (quote?.body !== body) {
    quote = { body, isQuoted: true };
    ask(quote);
  }
  return quote;
}

/** Call `listener` whenever the store's response may have changed the total. */
export function watchTotal(listener) {
  changed = listener;
  readShop();
}
