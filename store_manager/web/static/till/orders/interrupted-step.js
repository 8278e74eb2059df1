// Says whether the store has recorded a step during which the till was closed. It only reads.

import { isOpen } from "../../shared/orders/readiness.js";
import { zeroPayment } from "../../shared/orders/refunds.js";
import { call, Refused, readPage } from "../../ui/api.js";
import { dateTime } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useEffect } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { noteStep } from "../offline/sent-steps.js";
import { moneyToGive } from "./outcome.js";

/** @import { Order } from "../../shared/orders/refunds.js" */
/** @import { CashMovement, DebtPayment, Evidence, NewOrder, OrderChange, SentStep } from "../offline/sent-steps.js" */
/** @typedef {{ orderId?: string, sentences: string[], isPartial?: boolean } | null} Found Null if the step was not recorded. */

const t = texts("orders");

/** A request that the closed tab has sent may run this long. */
const MAX_REQUEST_MS = 20_000;

/** @param {unknown} error */
const ignoreAbsence = (error) => (error instanceof Refused && error.status === 404 ? null : Promise.reject(error));

/** Return an order, unless it was never placed. @param {string} order_id */
async function findOrder(order_id) {
  const order = await call("GET", "/orders/{order_id}", { path: { order_id }, quiet: true }).catch(ignoreAbsence);
  return order && !["PENDING", "REJECTED"].includes(order.status) ? order : null;
}

/** A return without a receipt makes an order too, which has sold nothing. @param {NewOrder} evidence @returns {Promise<Found>} */
async function findNewOrder({ orderId }) {
  const order = await findOrder(orderId);
  if (!order) {
    return null;
  }
  const isReturn = order.lines.every(({ quantity }) => quantity === 0);
  const sentences = isReturn ? moneyToGive(order, order.entries) : [t("new_order_number", { number: order.number })];
  return { orderId, sentences };
}

/** @param {OrderChange} before @param {string | null} till @returns {Promise<Found>} */
async function findChange(before, till) {
  const { kind, orderId } = before;
  const order = await findOrder(orderId);
  if (!order) {
    return null;
  }
  const added = order.entries.slice(before.entries);
  if (kind === "exchange") {
    return findExchange(order, added, before.saleId, till);
  }
  // The step has named the order's version, so only the very next change can be its own.
  const [first] = added;
  if (kind === "correction") {
    return first?.kind === "CORRECTION" ? { orderId, sentences: [] } : null;
  }
  const entries = added.filter(({ at }) => at === first.at);
  const hasReturn = order.returns.length > before.returns;
  const hasEnded = first ? !isOpen(order) : order.status === "CANCELLED";
  const isPaidByDeposit = entries.some((entry) => entry === zeroPayment(order));
  const hasMoved = { return: hasReturn, end: hasReturn || hasEnded, change: isPaidByDeposit }[kind];
  const isOwn = !first || (first.till === till && (first.kind === "REFUND" || !Number(first.amount)));
  const { linked_order_id: id, linked_order_number: number } = entries.find(({ purpose }) => purpose) ?? {};
  const sentences = [...(number ? [t("new_order_number", { number })] : []), ...moneyToGive(order, entries)];
  return hasMoved && isOwn ? { orderId: id ?? orderId, sentences } : null;
}

/**
 * An exchange names no version, and a server that dies may leave its return without its sale.
 * @param {Order} order @param {Order["entries"]} added
 * @param {string | undefined} saleId @param {string | null} till @returns {Promise<Found>}
 */
async function findExchange(order, added, saleId, till) {
  const credit = added.find((entry) => entry.purpose === "EXCHANGE" && entry.till === till);
  const id = credit?.linked_order_id ?? saleId; // after a failed attempt, the sale has another id
  const sale = id && (await findOrder(id));
  const entries = added.filter(({ at }) => at === credit?.at);
  if (!sale) {
    const sentences = [t("exchange_interrupted"), ...moneyToGive(order, entries)];
    return credit ? { orderId: order.order_id, sentences, isPartial: true } : null;
  }
  const money = moneyToGive(order, [...entries, ...sale.entries.filter(({ kind }) => kind === "PAYMENT")]);
  return { orderId: sale.order_id, sentences: [t("new_order_number", { number: sale.number }), ...money] };
}

/** @param {DebtPayment} evidence @returns {Promise<Found>} */
async function findDebtPayment({ userId, paymentId }) {
  const receipt = await readPage(`/users/${userId}/account/payments/${paymentId}/receipt.html`).catch(ignoreAbsence);
  return receipt && { sentences: [] };
}

/** @param {CashMovement} evidence @returns {Promise<Found>} */
async function findCashMovement({ till, shift, figure, before }) {
  const present = await call("GET", "/tills/{till}/shifts/{shift}", { path: { till, shift }, quiet: true });
  return Number(present[figure]) > Number(before) ? { sentences: [] } : null;
}

/** @param {Evidence} evidence @param {string | null} till */
function findOutcome(evidence, till) {
  switch (evidence.kind) {
    case "new_order":
      return findNewOrder(evidence);
    case "debt_payment":
      return findDebtPayment(evidence);
    case "cash":
      return findCashMovement(evidence);
    default:
      return findChange(evidence, till);
  }
}

/** @param {{ till: import("../till.js").Till, step: SentStep }} props */
export function InterruptedStep({ till, step }) {
  const {
    data: outcome,
    error,
    reload,
  } = useLoad(() => findOutcome(step.evidence, till.code ?? null), [till.isOnline]);
  useEffect(() => {
    const timer = setTimeout(reload, MAX_REQUEST_MS);
    return () => clearTimeout(timer);
  }, []);
  if (outcome === undefined && !error) {
    return null;
  }
  function dismiss() {
    noteStep(step.subject);
    till.changed();
  }
  const about = { step: step.label, number: step.order?.number, time: dateTime(new Date(step.at).toISOString()) };
  const verdict = outcome === undefined ? "interrupted_unknown" : outcome ? "interrupted_recorded" : "interrupted_lost";
  const sentences = [
    t(step.order ? "interrupted" : "interrupted_without_order", about),
    ...(outcome?.isPartial ? [] : [t(verdict)]),
    ...(outcome?.sentences ?? []),
  ];
  const orderId = outcome?.orderId ?? step.order?.order_id;
  return h(
    Notice,
    { kind: "warn" },
    h("p", null, sentences.join(" ")),
    h(
      "div",
      { class: "buttons" },
      orderId && h("a", { class: "button", href: href("orders", orderId) }, texts("counter")("open_order")),
      h(Action, { class: "quiet", run: dismiss }, texts("ui")("close")),
    ),
  );
}
