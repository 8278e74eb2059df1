// "Order again": shows what the same goods cost today, and then places the order with its notes.

import { readAddress } from "../../shared/orders/address.js";
import { figures, nameUnits } from "../../shared/orders/labels.js";
import { call, callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { go } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { repeatItems } from "./repeat-items.js";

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

/** @param {import("../till.js").Till} till @param {Order} order */
export async function orderAgain(till, order) {
  const items = repeatItems(order.lines, till.copy.catalogue);
  if (items.length === 0) {
    throw new Mistake(t("repeat_lacks_goods"));
  }
  const address = order.has_address ? await readAddress(order.order_id) : undefined;
  if (address === null) {
    throw new Mistake(t("repeat_lacks_address"));
  }
  const { user_id, location, note } = order;
  // The first order may be older than the shop's promotions, such as its trade prices.
  const apply_promotions = order.apply_promotions || till.promotions.all.length > 0;
  const basket = { items, user_id: user_id ?? undefined, location, apply_promotions };
  const quote = await call("POST", "/orders/quote", { body: basket });
  const question = { title: t("title_repeat"), text: t("repeat_text"), content: drawReview(order, quote) };
  if (await confirm({ ...question, action: t("repeat_now") })) {
    const body = { ...basket, note: note ?? undefined, address, expected_total: quote.total };
    go("orders", (await callOnce("POST", "/orders", { body })).order_id);
  }
}
