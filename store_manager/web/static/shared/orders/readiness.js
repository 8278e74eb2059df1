// Whether the goods of an open order are there, and whether it is late.

import { call } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nameUnits } from "./labels.js";
import { isOverdue } from "./pickup.js";
import { listUntracked } from "./untracked.js";

/** @import { Order } from "./refunds.js" */

const t = texts("orders");

/** @param {{ status: string }} order */
export const isOpen = ({ status }) => status === "CONFIRMED" || status === "PAID";

/** @param {{ status: string, waiting?: boolean | null }} order */
export const isReady = (order) => isOpen(order) && order.waiting === false;

/** There is no mark if the stock could not be read. @param {boolean | undefined} isWaiting */
export const readinessMark = (isWaiting) =>
  isWaiting !== undefined &&
  h("span", { class: isWaiting ? "mark bad" : "mark good" }, t(isWaiting ? "waiting" : "ready"));

/** The stock can't tell that untracked goods are ready. @param {Parameters<typeof listUntracked>[0] & { waiting?: boolean | null }} order */
export const goodsMark = (order) =>
  order.waiting === false && listUntracked(order).length > 0
    ? h("span", { class: "mark" }, t("to_check"))
    : readinessMark(order.waiting ?? undefined);

/** @param {{ status: string, pickup_at?: string | null, location: string }} order */
export const lateMark = (order) =>
  isOpen(order) && isOverdue(order.pickup_at, order.location) && h("span", { class: "mark bad" }, t("late"));

/** A pack waits for units of its base product. @param {Order} order @param {{ product_id: string, quantity: number }} item */
function nameMissing({ lines }, { product_id, quantity }) {
  const pack = lines.find((one) => one.pack_of === product_id);
  const line = lines.find((one) => one.product_id === product_id);
  return nameUnits(line ?? { name: t("single_units_of", { name: pack?.name }), unit: null }, quantity);
}

/** Says nothing if the server does not tell. @param {{ order: Order }} props */
export function Readiness({ order }) {
  const path = { order_id: order.order_id };
  const { data } = useLoad(() => call("GET", "/orders/{order_id}/waiting", { path, quiet: true }), [order]);
  const items = data?.items.map((item) => nameMissing(order, item)).join(", ");
  const untracked = listUntracked(order)
    .map((line) => line.name)
    .join(", ");
  const doubts = [items && t("waits_for", { items }), untracked && t("untracked", { items: untracked })];
  const warning = doubts.filter(Boolean).join(". ");
  return (
    data && h("p", { class: warning ? "readiness warn" : "readiness good", role: "status" }, warning || t("all_there"))
  );
}
