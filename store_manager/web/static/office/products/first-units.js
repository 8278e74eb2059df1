// The units with which a new product begins. Just bought, they are a delivery. Already owned, they are a count.
// They get a batch of their own, so that a wrong answer can be undone without the product.

import { call, newKey, Refused, Unanswered } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { explain } from "../../ui/errors.js";
import { Field } from "../../ui/form.js";
import { currentLocation } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { sendBatch } from "../goods/batches.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @typedef {{ product_id: string, quantity: number }} Units */
/** @typedef {{ units: Units[], isBought: boolean, unit_cost?: string, location: string, note: string, key: string }} Booking */

const t = texts("products");

export const FIRST_UNITS = "First units";

/** @param {Values} values */
const costOf = (values) => [values.cost, values.purchase_cost].find((one) => String(one ?? "").trim());

/** The question of a form that has units. It has no default. @param {Values} values */
export function originField(values) {
  const hint = values.origin === "bought" && !costOf(values) ? "origin_no_cost" : `origin_hint_${values.origin}`;
  return h(Field, {
    name: "origin",
    label: t("origin"),
    kind: "radio",
    required: true,
    options: ["bought", "owned"].map((one) => [one, t(`origin_${one}`)]),
    hint: values.origin && t(hint),
  });
}

/**
 * Book the units of products that a form has created. After a failure, offer to send them again.
 * @param {Units[]} units @param {Values} values The form's. @param {string} note Names them among the latest edits.
 */
export async function bookFirstUnits(units, values, note) {
  /** @type {Booking} */
  const booking = {
    units,
    isBought: values.origin === "bought" && units.some((one) => one.quantity),
    unit_cost: (may("report_margins") && costOf(values)) || undefined,
    location: currentLocation(),
    note,
    key: newKey(),
  };
  for (;;) {
    try {
      return await sendFirstUnits(booking, may);
    } catch (error) {
      const text = `${explain(error)} ${t("units_failed_text")}`;
      if (!(await confirm({ title: t("units_failed"), text, action: t("units_again"), cancel: t("units_later") }))) {
        return;
      }
    }
  }
}

/**
 * Send a booking. It may be sent again, and books nothing twice. Throws Unanswered or Refused.
 * @param {Booking} booking @param {typeof may} isAllowed
 */
export async function sendFirstUnits(booking, isAllowed) {
  const { units, isBought, unit_cost, location, note, key } = booking;
  const received = (/** @type {number} */ delta) => ({ delta, reason: /** @type {const} */ ("RECEIVED"), unit_cost });
  // A role may have only the single call. A count of nothing has nothing to undo.
  if (!isAllowed(isBought ? "batch_adjustments" : "batch_counts") || !units.some((one) => one.quantity)) {
    for (const { product_id, quantity } of units) {
      const stock = { path: { product_id }, query: { location } };
      await (isBought
        ? call("POST", "/stocks/{product_id}/adjustments", { ...stock, body: received(quantity), key: product_id })
        : call("PUT", "/stocks/{product_id}", { ...stock, body: { quantity } }));
    }
    return;
  }
  const head = { reference: FIRST_UNITS, note };
  const counts = units.map((one) => ({ ...one, location, note: t("first_units") }));
  const deliveries = counts.map(({ quantity, ...line }) => ({ ...line, ...received(quantity) }));
  const { lines } = await (isBought
    ? sendBatch("adjustments", { ...head, lines: deliveries }, { key })
    : sendBatch("counts", { ...head, lines: counts }, { key }));
  if (lines.some((line) => line.outcome === "unknown")) {
    throw new Unanswered();
  }
  const problem = /** @type {Schema<"Problem"> | undefined} */ (lines.find((line) => line.problem)?.problem);
  if (problem) {
    throw new Refused(problem.status, problem);
  }
}
