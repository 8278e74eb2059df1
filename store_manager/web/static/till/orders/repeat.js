// "Order again": shows what the same goods cost today, and then places the order.

import { figures, nameUnits } from "../../shared/orders/labels.js";
import { call, callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { go } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { awaitStep, noteStep } from "../offline/sent-steps.js";
import { deriveId } from "../offline/slip-numbers.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Order } from "../../shared/orders/refunds.js" */

const t = texts("orders");

/** @param {Order} order @param {Schema<"Quote">} quote */
const drawReview = (order, quote) =>
  h(
    "div",
    { class: "stack" },
    h(
      "div",
      null,
      quote.lines.map((line) => h("div", null, nameUnits(line, line.quantity), line.note && ` (${line.note})`)),
    ),
    order.note && h("p", null, `${t("note")} · ${order.note}`),
    figures([
      [t("former_total"), money(order.total, order.currency)],
      [t("new_total"), money(quote.total), true],
    ]),
  );

/** @param {Order} order */
export async function orderAgain(order) {
  const { order_id, number } = order;
  const quote = await call("POST", "/orders/{order_id}/repeat/preview", { path: { order_id }, body: {} });
  const question = { title: t("title_repeat"), text: t("repeat_text"), content: drawReview(order, quote) };
  if (!(await confirm({ ...question, action: t("repeat_now") }))) {
    return;
  }
  /** @param {string} key */
  function note(key) {
    const orderId = deriveId(`/orders/${order_id}/repeat`, key);
    noteStep(order_id, { label: t("repeat"), order: { order_id, number }, evidence: { kind: "new_order", orderId } });
  }
  const request = { path: { order_id }, body: { expected_total: quote.total } };
  const placed = await awaitStep(order_id, callOnce("POST", "/orders/{order_id}/repeat", request, note));
  go("orders", placed.order_id);
}
