// The choice of how money goes back.

import { methodOptions, ownMethods } from "../../shared/orders/labels.js";
import { Field } from "../../ui/form.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

const t = texts("orders");

/** An empty value means the way it was first paid. */
export function RefundMethod() {
  const options = [["", t("as_paid")], ...methodOptions("CASH", "CARD", ...ownMethods(), "STORE_CREDIT")];
  return h(Field, { name: "method", label: t("refund_method"), kind: "select", options });
}
