// The view of orders: what waits to be handed over or paid, what was sold lately, and a search for any other.

import { call, get, postOnce, Refused } from "../shop/calling.js";
import { html } from "../ring/elements.js";
import { language, number, say } from "../ring/texts.js";
import { basket, byProduct } from "./basket.js";
import { money } from "./money.js";
import { explain, may } from "./session.js";
import { button, draw, find, tell, turns } from "./widgets.js";

const MOST_OPEN = 50;
const LATELY = 10;
const KINDS = { PAID: "good", CONFIRMED: "warn", FULFILLED: "", CANCELLED: "", PENDING: "", REJECTED: "" };

const names = new Map(); // of customers, by their ids
const begin = turns();
let searched = "";

async function nameOf(userId) {
  if (userId && !names.has(userId) && may("get_user")) {
    const user = await get(`/users/${userId}`).catch(() => null); // a deleted one has no name any more
    names.set(userId, user?.name ?? "");
  }
  return names.get(userId) ?? "";
}

/** Do a step of an order, and show what came of it. */
const step = (act) => async (event) => {
  const pressed = event.currentTarget;
  pressed.disabled = true;
  try {
    tell(await act());
    await show();
  } catch (error) {
    tell(explain(error), "bad");
    pressed.disabled = false;
    if (error instanceof Refused) {
      await show().catch(() => {});
    }
  }
};

function stepsOf(order) {
  const path = `/orders/${order.order_id}`;
  const pay = (method) =>
    step(async () => {
      await postOnce(`${path}/payment`, { method });
      return say("order_paid", order);
    });
  const handOver = step(async () => {
    await postOnce(`${path}/fulfilment`);
    return say("order_left", order);
  });
  const cancel = step(async () => {
    await call("DELETE", path);
    return say("order_cancelled", order);
  });
  const repeat = step(async () => say("order_repeated", await postOnce(`${path}/repeat`)));
  const change = () => {
    const measured = order.lines.find((line) => line.unit);
    if (measured) {
      tell(say("needs_measure", { name: measured.name }), "bad");
      return;
    }
    basket.open(order);
    location.hash = "#sale";
  };
  const id = order.order_id;
  const changing = may("change_items") ? button(say("change_items"), change, { id: `change-${id}`, class: "bare" }) : "";
  const again = may("repeat_order") ? button(say("repeat"), repeat, { id: `repeat-${id}`, class: "bare" }) : "";
  const cancelling = may("cancel_order") ? button(say("cancel"), cancel, { id: `cancel-${id}`, class: "bare" }) : "";
  if (order.status === "CONFIRMED") {
    return [
      button(say("cash"), pay("CASH"), { id: `cash-${id}` }),
      button(say("card"), pay("CARD"), { id: `card-${id}` }),
      changing,
      cancelling,
    ];
  }
  if (order.status === "PAID") {
    return [button(say("hand_over"), handOver, { id: `leave-${id}` }), cancelling, drawHandOver(order)];
  }
  return [again, order.status === "FULFILLED" && may("return_items") ? drawReturn(order) : ""];
}

/**
 * Return a form, closed at first, for some units of an order. `left` says how many of a line there are; `send` gets the
 * items, and returns the sentence that says what came of them.
 */
function drawPart(order, name, left, send, ...more) {
  const lines = byProduct(order.lines).filter((line) => left(line) > 0);
  if (!lines.length) {
    return "";
  }
  const inputs = lines.map((line) => {
    const id = `${name}-${order.order_id}-${line.product_id}`;
    const input = html("input", { id, class: "units", inputmode: "numeric", value: 0 });
    input.addEventListener("focus", () => input.select());
    return { id, input, line };
  });
  const act = step(async () => {
    const items = inputs
      .map(({ input, line }) => ({ product_id: line.product_id, quantity: Number.parseInt(input.value, 10) || 0 }))
      .filter((item) => item.quantity > 0);
    return items.length ? send(items) : say("no_units");
  });
  return html(
    "details",
    { class: "part" },
    html("summary", {}, say(name)),
    inputs.map(({ id, input, line }) =>
      html("div", { class: "units-of" }, html("label", { for: id }, say("of_these", { name: line.name, left: number(left(line)) })), input),
    ),
    more,
    button(say(`${name}_now`), act),
  );
}

function drawReturn(order) {
  const restock = html("input", { type: "checkbox", checked: true });
  const takeBack = async (items) => {
    const back = items.map((item) => ({ ...item, restock: restock.checked }));
    const after = await postOnce(`/orders/${order.order_id}/returns`, { items: back });
    return say("taken_back", { refund: money(after.returns.at(-1).refund, after.currency) });
  };
  const left = (line) => line.handed_over - line.returned;
  return drawPart(order, "back", left, takeBack, html("label", { class: "switch" }, restock, say("restock")));
}

function drawHandOver(order) {
  const handOver = async (items) => {
    await postOnce(`/orders/${order.order_id}/fulfilment`, { items });
    return say("order_left_partly", order);
  };
  const units = order.lines.reduce((sum, line) => sum + line.quantity - line.handed_over, 0);
  return units > 1 ? drawPart(order, "partly", (line) => line.quantity - line.handed_over, handOver) : "";
}

/** Return what is due after a deposit, if there is one. Lists lack it, so an unpaid order that has changed is read. */
async function dueAfterDeposit({ order_id, status, updated_at, history }) {
  if (status !== "CONFIRMED" || updated_at === history.at(-1).at) {
    return null;
  }
  const { due, entries } = await get(`/orders/${order_id}`);
  return entries.length ? due : null;
}

async function drawOrder(order) {
  const due = await dueAfterDeposit(order);
  const time = new Intl.DateTimeFormat(language, { dateStyle: "short", timeStyle: "short" });
  const pickup = order.pickup_at && say("pickup_at", { time: time.format(new Date(order.pickup_at)) });
  const about = [time.format(new Date(order.created_at)), await nameOf(order.user_id)].filter(Boolean);
  const lines = order.lines.map((line) => {
    const isPartly = line.handed_over > 0 && line.handed_over < line.quantity;
    const notes = [
      isPartly ? say("left_already", { count: number(line.handed_over) }) : "",
      line.returned ? say("came_back", { count: number(line.returned) }) : "",
    ];
    return html("li", {}, [`${number(line.quantity)} ${line.unit ?? "×"} ${line.name}`, ...notes].filter(Boolean).join(" "));
  });
  return html(
    "li",
    { class: "card order", "data-order": order.order_id },
    html(
      "div",
      { class: "order-head" },
      html("h4", {}, order.number),
      html("span", { class: `mark ${KINDS[order.status]}` }, say(`status_${order.status}`)),
      html("strong", { class: "number" }, money(order.total, order.currency)),
    ),
    html("p", { class: "soft small" }, about.join(" · ")),
    pickup ? html("p", {}, html("strong", {}, pickup)) : "",
    order.note ? html("p", {}, order.note) : "",
    html("ul", { class: "items" }, lines),
    due ? html("p", { class: "notice warn" }, say("still_due", { due: money(due, order.currency) })) : "",
    html("div", { class: "buttons" }, stepsOf(order)),
  );
}

const byPickup = (one, other) => (one.pickup_at ?? "~").localeCompare(other.pickup_at ?? "~");

async function fill(name, orders) {
  draw(find(`${name}-list`), await Promise.all(orders.map(drawOrder)));
  find(name).hidden = orders.length === 0;
}

/** Show the open orders, or those that a search finds. */
export async function show() {
  const isLatest = begin();
  if (searched) {
    const { orders, next } = await get("/orders", { search: searched, limit: MOST_OPEN });
    if (!isLatest()) {
      return;
    }
    find("found-orders-title").textContent = say(orders.length ? "orders_found" : "no_order_found", { text: searched });
    await fill("found-orders", orders);
    find("found-orders").hidden = false;
    find("more-orders").hidden = !next;
    return;
  }
  const open = (status) => get("/orders", { status, sort: "oldest", limit: MOST_OPEN });
  const lists = await Promise.all([
    open("PAID"),
    open("CONFIRMED"),
    get("/orders", { status: "FULFILLED", limit: LATELY }),
  ]);
  if (!isLatest()) {
    return;
  }
  const [paid, confirmed, left] = lists.map((list) => list.orders);
  await Promise.all([
    fill("to-hand-over", paid.sort(byPickup)),
    fill("to-be-paid", confirmed.sort(byPickup)),
    fill("lately", left),
  ]);
  find("found-orders").hidden = true;
  find("more-orders").hidden = !lists[0].next && !lists[1].next;
  find("no-orders").hidden = paid.length + confirmed.length > 0;
}

/** Search for orders by number or buyer; an empty text leads back to the open ones. */
export async function search(text) {
  searched = text;
  for (const name of ["to-hand-over", "to-be-paid", "lately", "no-orders"]) {
    find(name).hidden = true;
  }
  await show();
}

export function start() {
  find("all-orders").addEventListener("click", () => search("").catch((error) => tell(explain(error), "bad")));
}
