// Gives an order its customer afterwards.

import { call } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useCustomerChoice } from "../customer-dialogs.js";
import { summaryOf, targetOf } from "./steps.js";

const t = texts("orders");

/** @param {Pick<import("./steps.js").StepProps, "order" | "finish" | "onCancel"> & { till: import("../till.js").Till }} props */
export function SetCustomer({ till, order, finish, onCancel }) {
  const [customer, setCustomer] = useState(/** @type {import("../basket/basket.js").Customer | null} */ (null));
  const choice = useCustomerChoice(till, customer, setCustomer);
  function save() {
    if (!customer) {
      throw new Mistake(t("choose_customer"));
    }
    const { user_id, name } = customer;
    const options = { ...targetOf(order), body: { user_id }, summary: summaryOf(order, [], [name]) };
    return finish(call("PUT", "/orders/{order_id}/customer", options), t("customer_set", { name }));
  }
  return [
    h("div", { class: "stack" }, choice.chooser, h("p", { class: "soft" }, t("customer_text"))),
    h(
      "div",
      { class: "buttons" },
      h(Action, { key: customer?.user_id, run: save }, texts("ui")("save")),
      h("button", { type: "button", class: "quiet", onClick: onCancel }, texts("ui")("cancel")),
    ),
    choice.newCustomer,
  ];
}
