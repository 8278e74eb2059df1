// Corrects what the lines of a delivery without a purchase order cost.

import { newKey } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { decimalInput } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { actionOf, explainProblem, sendBatch, untilKnown } from "../goods/batches.js";
import { showUnits } from "../goods/units.js";
import { mayBill } from "./parts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Delivery } from "./parts.js" */
/** @typedef {Schema<"DeliveredProduct">} Item */

const t = texts("bills");
const purchases = texts("purchases");

const MAX_LINES = 100;

/** @param {Delivery} delivery */
export const mayCorrect = ({ kind, purchase_order_id }) =>
  kind === "DELIVERY" && !purchase_order_id && mayBill("correct_costs") && may("batch_adjustments");

/** @param {{ items: Item[], onSaved: () => unknown, onClose: () => void }} props */
export function RightAmounts({ items, onSaved, onClose }) {
  const form = useForm(Object.fromEntries(items.map((item) => [item.movement_id, decimalInput(item.value)])));

  /** An estimate that stays as it is becomes its line's cost. @param {Record<string, any>} values */
  async function onSubmit(values) {
    const changed = items.flatMap((item) => {
      const value = values[String(item.movement_id)];
      const isNew = value !== null && (item.is_estimated || Number(value) !== Number(item.value));
      return isNew ? [{ ...item, value }] : [];
    });
    if (changed.length === 0) {
      throw new Mistake(t("needs_right_amount"));
    }
    const [refusal] = await correct(changed);
    await onSaved();
    if (refusal) {
      throw new Mistake(refusal);
    }
    onClose();
  }

  return h(
    Dialog,
    { title: purchases("correct_ARRIVAL"), onClose },
    h(
      Form,
      { form, submit: texts("ui")("save"), onSubmit, onCancel: onClose },
      h("p", null, purchases("correct_costs_text")),
      items.map((item) =>
        h(Field, {
          name: String(item.movement_id),
          label: t("right_amount", { name: item.name, quantity: showUnits(item.quantity, item) }),
          kind: "money",
        }),
      ),
    ),
  );
}

/** Give these items their `value`, as one action. Return why some were refused. @param {Item[]} items */
async function correct(items) {
  const refusals = [];
  let action_id;
  for (let start = 0; start < items.length; start += MAX_LINES) {
    const some = items.slice(start, start + MAX_LINES);
    /** @type {Parameters<typeof sendBatch>[1]} */
    const body = { action_id, lines: some.map(lineOf) };
    const key = newKey();
    const batch = await untilKnown(
      () => sendBatch("adjustments", body, { key }),
      () => {},
    );
    action_id = actionOf(batch);
    refusals.push(...batch.lines.map(({ problem }, at) => problem && `${some[at].name} · ${explainProblem(problem)}`));
  }
  return refusals.filter(Boolean);
}

/** @param {Item} item */
const lineOf = ({ product_id, location, movement_id, quantity, value }) => ({
  product_id,
  location,
  reason: "RECEIVED",
  arrived_as: movement_id,
  delta: quantity,
  value,
});
