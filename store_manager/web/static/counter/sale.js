// The view of a sale: the slip grows with each scan, is paid, and says what became of it.

import { call } from "../shop/calling.js";
import { html, show } from "../ring/elements.js";
import { clockTime, language, number, say } from "../ring/texts.js";
import { basket } from "./basket.js";
import { open as openBuyer } from "./buyer.js";
import { oftenSold, quickPicks, remember } from "./catalogue.js";
import { isScanned, take as takeCode } from "./field.js";
import { changeFor, money, priceOf, totalOf } from "./money.js";
import { forget, keptSales, sell, sendAll } from "./outbox.js";
import { explain } from "./session.js";
import { readShop, totalOfBasket, watchTotal } from "./total.js";
import { button, draw, find, focusField, hush, icon, tell } from "./widgets.js";

const PICKS = 12;

/** The sale that the slip shows after it was paid, until the next one begins. */
let last = null;

/** Why sales wait: "waiting" for an answer, "locked" until somebody signs in, null if they don't. */
let away = null;

const sum = (lines) => money(totalOf(lines), lines[0].currency);
const chargedFor = (sale) => sale.expected_total ?? totalOf(sale.lines);
const charged = (sale) => money(chargedFor(sale), sale.lines[0].currency);
const unitsOf = (lines) => lines.reduce((units, line) => units + line.quantity, 0);

/** Put a product into the basket. */
export function take(product, quantity) {
  if (product.unit || product.open_price) {
    tell(say("needs_measure", { name: product.name }), "bad");
    return;
  }
  last = null;
  if (!basket.lines.length) {
    readShop();
  }
  basket.add(product, quantity);
  remember(product);
  const line = find(`line-${product.product_id}`);
  line.classList.add("new");
  line.scrollIntoView({ block: "nearest" });
  tell(say("added", { name: product.name, count: number(basket.lines.find(isOf(product)).quantity) }));
}

const isOf = (product) => (line) => line.product_id === product.product_id;

function drawLine(line) {
  const { product_id: id, name, price, currency, quantity } = line;
  const step = (by, picture, label) =>
    button(icon(picture), () => basket.set(id, quantity + by), {
      id: `${picture}-${id}`,
      class: "quiet step",
      "aria-label": say(label, { name }),
    });
  const units = html("input", {
    id: `units-${id}`,
    class: "units",
    inputmode: "numeric",
    value: quantity,
    "aria-label": say("units_of", { name }),
  });
  units.addEventListener("change", () => {
    if (isScanned(units.value)) {
      takeCode(units.value); // somebody scanned while the cursor stood here
      refresh();
    } else {
      basket.set(id, Number.parseInt(units.value, 10) || 0);
    }
  });
  units.addEventListener("focus", () => units.select());
  return html(
    "li",
    { id: `line-${id}` },
    html("span", { class: "name" }, name),
    html("span", { class: "number total" }, sum([line])),
    html("span", { class: "number soft unit" }, money(price, currency)),
    html("span", { class: "stepper" }, step(-1, "minus", "one_less"), units, step(1, "plus", "one_more")),
  );
}

function drawBuyer() {
  const { customer, note, pickup_at } = basket.content;
  const time = pickup_at && new Date(pickup_at).toLocaleString(language, PICKUP_FORM);
  const known = [customer?.name, time, note].filter(Boolean).join(" · ");
  return html(
    "div",
    { class: "more" },
    button(known || say("buyer"), openBuyer, { id: "open-buyer", class: "bare" }),
    button(say("later"), () => pay(null, false), { id: "later", class: "bare" }),
  );
}

const PICKUP_FORM = { weekday: "short", day: "numeric", month: "short", hour: "numeric", minute: "2-digit" };

function drawBasket() {
  const { order } = basket.content;
  draw(
    find("slip"),
    html(
      "div",
      { class: "slip-head" },
      html("h2", { id: "sale-title" }, order ? say("changing", order) : say("basket")),
      button(say(order ? "leave_as_is" : "discard"), () => basket.clear(), { id: "discard", class: "bare" }),
    ),
    html("ul", { class: "lines" }, basket.lines.map(drawLine)),
    !order && drawBuyer(),
  );
}

/** Return the lines of the last sale: as the store has booked them, or as they were in the basket. */
const lastLines = () =>
  last.order?.lines.map((line) => ({ ...line, price: line.unit_price, currency: last.order.currency })) ?? last.lines;

function drawLast() {
  const lines = lastLines();
  const before = chargedFor(last);
  const taxes = last.order?.prices_include_tax ? [] : (last.order?.taxes ?? []);
  const outcome = last.outcome ?? away; // behind a sale that waits, this one was not even tried
  const title = { waiting: "kept", locked: "kept", done: last.leaves ? "sold" : "reserved" }[outcome] ?? "booking";
  const total = last.order ? money(last.order.total, last.order.currency) : charged(last);
  draw(
    find("slip"),
    html("h2", { id: "sale-title", class: outcome === "done" ? "good" : "" }, say(title)),
    last.order && html("p", { class: "order-number" }, last.order.number),
    html("p", { class: "soft small" }, new Date(last.at).toLocaleString(language, { dateStyle: "long", timeStyle: "short" })),
    html(
      "ul",
      { class: "lines paid" },
      lines.map((line) =>
        html(
          "li",
          {},
          html("span", { class: "name" }, `${number(line.quantity)} × ${line.name}`),
          html("span", { class: "number total" }, sum([line])),
        ),
      ),
    ),
    taxes.map(({ code, amount }) =>
      html("p", { class: "sum soft" }, html("span", {}, `${code} `), html("span", { class: "number" }, money(amount, last.order.currency))),
    ),
    html("p", { class: "sum" }, html("span", {}, `${say("total")} `), html("strong", { class: "number" }, total)),
    last.order && last.order.total !== before && html("p", { class: "notice warn" }, say("price_changed", { total: charged(last) })),
    last.method === "CASH" && drawChange(last),
    outcome === "done" &&
      html(
        "div",
        { class: "buttons unprinted" },
        button(say("next_sale"), next, { id: "next-sale" }),
        button(say("print"), () => print(), { class: "quiet" }),
      ),
    title === "kept" && html("p", { class: "soft" }, say("kept_text")),
  );
}

function drawChange(sale) {
  const { order, lines } = sale;
  const amount = order?.total ?? chargedFor(sale);
  const rows = changeFor(amount).map(({ given, change }) =>
    html(
      "div",
      {},
      html("dt", {}, money(given, lines[0].currency)),
      html("dd", { class: "number" }, money(change, lines[0].currency)),
    ),
  );
  return html("div", { class: "change unprinted" }, html("h3", {}, say("change")), html("dl", {}, rows));
}

function drawEmpty() {
  draw(
    find("slip"),
    html("h2", { id: "sale-title" }, say("basket")),
    html("p", { class: "soft hint" }, say("empty_basket")),
  );
}

function next() {
  last = null;
  hush();
  refresh();
  focusField();
}

/** Draw the slip, and what can be done with it. */
export function refresh() {
  const { lines } = basket;
  find("pay").hidden = lines.length === 0;
  find("ways").hidden = basket.content.order !== null;
  find("save").hidden = basket.content.order === null;
  find("view-sale").classList.toggle("empty", lines.length === 0);
  if (lines.length) {
    drawBasket();
  } else if (last) {
    drawLast();
  } else {
    drawEmpty();
  }
  drawTotal();
  drawKept();
}

function drawTotal() {
  const { lines } = basket;
  const { total, problem } = totalOfBasket();
  if (lines.length) {
    const count = unitsOf(lines);
    find("sum").textContent = total ? money(total, lines[0].currency) : "…";
    find("units").textContent = problem ?? say(count === 1 ? "one_unit" : "some_units", { count: number(count) });
  }
}

// What waits for the store

function drawKept() {
  const sales = keptSales();
  const refused = sales.filter((sale) => sale.problem);
  const count = sales.length - refused.length;
  const isLastAlone = count === 1 && sales.some((sale) => sale.id === last?.id); // the slip says it already
  find("waiting").hidden = !(away && count) || isLastAlone;
  find("waiting-text").textContent = say(count === 1 ? "one_waits" : "some_wait", { count: number(count) });
  find("locked").hidden = away !== "locked";
  draw(find("refused"), refused.map(drawRefused));
}

function reasonOf({ problem, lines, order }) {
  if (order) {
    return say("refused_later", { number: order.number, reason: problem.detail });
  }
  const short = problem.lines.map(({ product_id, requested, available }) => {
    const name = lines.find((line) => line.product_id === product_id)?.name;
    return say("short_line", { name, requested: number(requested), available: number(available) });
  });
  return short.join(" ") || problem.detail;
}

function putBack(sale) {
  basket.putBack(sale);
  forget(sale);
}

function drawRefused(sale) {
  const about = { time: clockTime(new Date(sale.at)), total: charged(sale) };
  return html(
    "div",
    { class: "notice bad" },
    html("p", {}, html("strong", {}, say(sale.order ? "half_booked" : "not_booked", about))),
    html("p", {}, reasonOf(sale)),
    html(
      "div",
      { class: "buttons" },
      sale.order ? "" : button(say("put_back"), () => putBack(sale)),
      button(say(sale.order ? "understood" : "drop_sale"), () => forget(sale), { class: "quiet" }),
    ),
  );
}

/** Hear what became of a sale. */
export function follow(sale) {
  if (sale) {
    away = ["waiting", "locked"].includes(sale.outcome) ? sale.outcome : null;
  }
  if (sale?.outcome === "refused" && sale.id === last?.id && !sale.order && basket.lines.length === 0) {
    last = null;
    tell(reasonOf(sale), "bad");
    putBack(sale); // at once: the customer still stands there
    return;
  }
  if (sale && sale.id === last?.id) {
    last = sale;
  }
  if (sale?.outcome === "done") {
    const about = { number: sale.order.number, time: clockTime(new Date(sale.at)) };
    tell(say(sale.id === last?.id ? "booked_now" : "booked_late", about));
  }
  refresh();
}

function pay(method, leaves) {
  const { total, isQuoted } = totalOfBasket();
  if (!total) {
    tell(say("total_unknown"), "bad");
    return;
  }
  last = sell({ ...basket.content, expected_total: isQuoted ? total : undefined }, method, leaves);
  hush();
  basket.clear();
  find("main").scrollTo({ top: 0 });
  focusField();
}

function drawPicks(picks) {
  const tiles = picks.map((product) => {
    const { sku, name, currency } = product;
    const price = priceOf(product);
    const about = [html("span", { class: "name" }, name), html("span", { class: "number soft" }, money(price, currency))];
    return html("li", {}, button(about, () => takeCode(sku), { class: "quiet" }));
  });
  show(find("picks"), tiles);
  find("picks-box").hidden = picks.length === 0;
}

/** Give an open order the items of the basket: exactly these, or nothing changes. */
async function save() {
  const { lines, order } = basket.content;
  const items = lines.map(({ product_id, quantity }) => ({ product_id, quantity }));
  find("save").disabled = true;
  try {
    const changed = await call("PUT", `/orders/${order.order_id}/items`, { body: { items } });
    basket.clear();
    tell(say("order_changed", { number: order.number, total: money(changed.total, changed.currency) }));
    location.hash = "#orders";
  } catch (error) {
    const detail = explain(error);
    tell(reasonOf({ problem: { detail, lines: error.problem?.lines ?? [] }, lines }), "bad");
  } finally {
    find("save").disabled = false;
  }
}

/** Let the buttons of the view work. */
export function start() {
  basket.watch(refresh);
  watchTotal(drawTotal);
  find("cash").addEventListener("click", () => pay("CASH", true));
  find("card").addEventListener("click", () => pay("CARD", true));
  find("save").addEventListener("click", save);
  find("send-now").addEventListener("click", sendAll);
  refresh();
  drawPicks(oftenSold(PICKS));
  quickPicks(PICKS).then(drawPicks);
}
