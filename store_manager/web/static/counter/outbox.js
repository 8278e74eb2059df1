// Keeps each sale in the browser's storage until the store has answered, and sends it until then.
//
// Every step of a sale has an idempotency key, which is kept with it. So it is done once, however often it is sent: after
// a lost connection, after the page was closed, and even by two pages at once.

import { call, newKey, Refused, ROOT, Unanswered } from "../shop/calling.js";
import { explain } from "./session.js";

const PREFIX = `${ROOT}/counter/sale/`;
const FIRST_PAUSE_MS = 1000;
const LONGEST_PAUSE_MS = 15000;

let pause = FIRST_PAUSE_MS;
let timer;
let running = Promise.resolve();
let report = () => {};

/** Return all sales that are kept here, the oldest first. */
export function keptSales() {
  return Object.keys(localStorage)
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => JSON.parse(localStorage.getItem(name)))
    .sort((one, other) => one.at.localeCompare(other.at));
}

/** Forget a sale. */
export function forget(sale) {
  localStorage.removeItem(PREFIX + sale.id);
  report(null);
}

/** Note how far a sale is, unless another page has finished it meanwhile. */
function note(sale, progress) {
  Object.assign(sale, progress);
  if (localStorage.getItem(PREFIX + sale.id) !== null) {
    localStorage.setItem(PREFIX + sale.id, JSON.stringify(sale));
  }
}

/**
 * Keep a sale, and send it at once. `method` is how it was paid, null if it was not; `leaves` tells whether the goods
 * are handed over.
 */
export function sell({ lines, customer, note: text, pickup_at, expected_total }, method, leaves) {
  const at = new Date().toISOString();
  const buyer = { customer, note: text, pickup_at };
  const sale = { id: newKey(), key: newKey(), at, lines, expected_total, ...buyer, method, leaves, order: null, problem: null };
  localStorage.setItem(PREFIX + sale.id, JSON.stringify(sale));
  sendAll();
  return sale;
}

/** Do the steps of a sale that were not answered yet. */
async function send(sale) {
  const { key, customer, note: text, pickup_at, expected_total, method, leaves } = sale;
  if (!sale.order) {
    const items = sale.lines.map(({ product_id, quantity }) => ({ product_id, quantity }));
    const details = { user_id: customer?.user_id, note: text || undefined, pickup_at: pickup_at || undefined, expected_total };
    note(sale, { order: await call("POST", "/orders", { body: { items, ...details }, key: `${key}.order` }) });
  }
  const path = `/orders/${sale.order.order_id}`;
  if (method && !sale.paid) {
    await call("POST", `${path}/payment`, { body: { method }, key: `${key}.payment` });
    note(sale, { paid: true });
  }
  if (leaves) {
    await call("POST", `${path}/fulfilment`, { key: `${key}.fulfilment` });
  }
}

/** Send everything that waits; whatever comes of a sale is reported. */
export function sendAll() {
  clearTimeout(timer);
  running = running.then(sendWaiting, sendWaiting).finally(() => {
    clearTimeout(timer);
    if (keptSales().some((sale) => !sale.problem)) {
      timer = setTimeout(sendAll, pause);
    }
  });
  return running;
}

async function sendWaiting() {
  for (const sale of keptSales().filter((one) => !one.problem)) {
    try {
      await send(sale);
      localStorage.removeItem(PREFIX + sale.id);
      pause = FIRST_PAUSE_MS;
      report({ ...sale, outcome: "done" });
    } catch (error) {
      if (!handle(sale, error)) {
        return; // the store does not answer: the others wait, too
      }
    }
  }
}

/** Decide what becomes of a sale that failed; return whether to go on with the next one. */
function handle(sale, error) {
  if (error instanceof Unanswered || error.status === 401) {
    pause = Math.min(2 * pause, LONGEST_PAUSE_MS);
    report({ ...sale, outcome: error.status === 401 ? "locked" : "waiting" });
    return false;
  }
  if (!(error instanceof Refused)) {
    throw error;
  }
  if (error.code === "IDEMPOTENCY_KEY_SPENT" && !sale.order) {
    note(sale, { key: newKey() }); // the store has given the first try up, and nothing came of it
    return true;
  }
  note(sale, { problem: { code: error.code, detail: explain(error), lines: error.problem.lines ?? [] } });
  report({ ...sale, outcome: "refused" });
  return true;
}

/** Begin to send, and again whenever the connection or the page is back. `changed` hears what becomes of each sale. */
export function start(changed) {
  report = changed;
  const again = () => {
    if (!document.hidden) {
      pause = FIRST_PAUSE_MS;
      sendAll();
    }
  };
  addEventListener("online", again);
  document.addEventListener("visibilitychange", again);
  addEventListener("storage", ({ key }) => key?.startsWith(PREFIX) && report(null));
  sendAll();
}
