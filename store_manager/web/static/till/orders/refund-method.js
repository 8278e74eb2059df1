// The choice of how money goes back.

import { methodName, methodOptions, ownMethods } from "../../shared/orders/labels.js";
import { findOrder, traceMethods } from "../../shared/orders/swaps.js";
import { Field } from "../../ui/form.js";
import { useLoad } from "../../ui/loading.js";
import { h, useEffect } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

const t = texts("orders");

/**
 * An empty value means the way it was paid. For a swap that is store credit, so this proposes the customer's own method.
 * @param {{ order: import("../../shared/orders/refunds.js").Order, form: ReturnType<typeof import("../../ui/form.js").useForm> }} props
 */
export function RefundMethod({ order, form }) {
  const offered = ["CASH", "CARD", ...ownMethods(), "STORE_CREDIT"];
  const traced = useLoad(() => traceMethods(order, findOrder), [order.order_id]).data ?? [];
  const proposed = traced.length === 1 && offered.includes(traced[0]) ? traced[0] : "";
  useEffect(() => void (proposed && !form.values.method && form.set({ method: proposed })), [proposed]);
  return h(Field, {
    name: "method",
    label: t("refund_method"),
    kind: "select",
    options: [["", t(traced.length > 0 ? "as_paid_after_swap" : "as_paid")], ...methodOptions(...offered)],
    hint: traced.length > 0 ? t("paid_with", { methods: traced.map(methodName).join(", ") }) : undefined,
  });
}
