// Says whether the store has recorded a step during which the till was closed. It only reads.

import { isOpen } from "../../shared/orders/readiness.js";
import { call } from "../../ui/api.js";
import { dateTime } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useEffect } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { noteStep } from "../offline/sent-steps.js";
import { moneyToGive } from "./outcome.js";

/** @import { SentStep } from "../offline/sent-steps.js" */

const t = texts("orders");

/** A request that the closed tab has sent may run this long. */
const MAX_REQUEST_MS = 20_000;

/** Return the order that shows a step, and what more there is to say. Return null if it was not recorded. @param {SentStep} step @param {string | null} till */
async function findOutcome({ orderId, before, newNumber }, till) {
  if (!before) {
    const { orders } = await call("GET", "/orders", { query: { search: newNumber }, quiet: true });
    const placed = orders.find(
      ({ number, status }) => number === newNumber && !["PENDING", "REJECTED"].includes(status),
    );
    return placed ? { orderId: placed.order_id, sentences: [t("new_order_number", { number: newNumber })] } : null;
  }
  const order = await call("GET", "/orders/{order_id}", { path: { order_id: orderId }, quiet: true });
  // The step has named the order's version, so only the very next change can be its own.
  const first = order.entries[before.entries];
  const hasEnded = first ? !isOpen(order) : order.status === "CANCELLED";
  const hasMoved = order.returns.length > before.returns || (before.ends && hasEnded);
  const isOwn = !first || (first.till === till && (first.kind === "REFUND" || !Number(first.amount)));
  const entries = order.entries.slice(before.entries).filter(({ at }) => at === first.at);
  const { linked_order_id: id, linked_order_number: number } = entries.find(({ purpose }) => purpose) ?? {};
  const sentences = [...(number ? [t("new_order_number", { number })] : []), ...moneyToGive(order, entries)];
  return hasMoved && isOwn ? { orderId: id ?? orderId, sentences } : null;
}

/** @param {{ till: import("../till.js").Till, step: SentStep }} props */
export function InterruptedStep({ till, step }) {
  const { data: outcome, error, reload } = useLoad(() => findOutcome(step, till.code ?? null), [till.isOnline]);
  useEffect(() => {
    const timer = setTimeout(reload, MAX_REQUEST_MS);
    return () => clearTimeout(timer);
  }, []);
  if (outcome === undefined && !error) {
    return null;
  }
  function dismiss() {
    noteStep(step.orderId);
    till.changed();
  }
  const about = { step: step.label, number: step.number, time: dateTime(new Date(step.at).toISOString()) };
  const verdict = outcome === undefined ? "interrupted_unknown" : outcome ? "interrupted_recorded" : "interrupted_lost";
  return h(
    Notice,
    { kind: "warn" },
    h("p", null, [t("interrupted", about), t(verdict), ...(outcome?.sentences ?? [])].join(" ")),
    h(
      "div",
      { class: "buttons" },
      h(
        "a",
        { class: "button", href: href("orders", outcome?.orderId ?? step.orderId) },
        texts("counter")("open_order"),
      ),
      h(Action, { class: "quiet", run: dismiss }, texts("ui")("close")),
    ),
  );
}
