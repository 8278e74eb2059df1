// The fields in which people say how many units of each line are handed over, returned or cancelled.

import { Field } from "../../ui/form.js";
import { money, parseWhole, quantity } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

/** @import { FormState, Values } from "../../ui/form.js" */
/** @import { Line, Order, Units } from "../../shared/orders/refunds.js" */
/** @typedef {(line: Line) => number} Available */

const t = texts("orders");

/** @param {Line} line */
const nameOf = (line) => `units_${line.line}`;

/** Return the values of a form in which all available units are chosen. @param {Order} order @param {Available} available */
export const typedUnits = (order, available) =>
  Object.fromEntries(order.lines.map((line) => [nameOf(line), String(available(line))]));

/**
 * Return the units that a form's values choose. A wrong number counts as none; the form refuses it when it is sent.
 * @param {Order} order @param {Values} values @param {Available} available
 * @returns {Units[]}
 */
export const chosenUnits = (order, values, available) =>
  order.lines
    .map((line) => ({ line, quantity: parseWhole(String(values[nameOf(line)] ?? "")) ?? 0 }))
    .filter(({ line, quantity }) => quantity > 0 && quantity <= available(line));

/** Return units as an item of a request. A product may have lines at different prices. @param {Units} units */
export const namedLine = ({ line, quantity }) => ({
  product_id: line.product_id,
  line: line.line,
  quantity,
  unit: line.unit,
});

/** @param {Order} order @param {FormState} form @param {Available} available */
export function unitFields(order, form, available) {
  const lines = order.lines.filter((line) => available(line) > 0);
  const fields = lines.map((line) => {
    const hasTwin = lines.some((other) => other !== line && other.product_id === line.product_id);
    const hint = t(hasTwin ? "available_at" : "available", {
      units: quantity(available(line), line.unit),
      price: money(line.unit_price),
    });
    const onFocus = (/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).select();
    const label = line.unit ? `${line.name} (${line.unit})` : line.name;
    const options = { name: nameOf(line), label, hint, max: available(line), placeholder: "0", onFocus };
    return h(Field, { key: line.line, kind: "whole", ...options });
  });
  const isAll = lines.every((line) => form.values[nameOf(line)] === String(available(line)));
  const toggle = () => form.set(typedUnits(order, isAll ? () => 0 : available));
  return h(
    "div",
    { class: "unit-fields" },
    fields,
    h("button", { type: "button", class: "bare", onClick: toggle }, t(isAll ? "choose_none" : "choose_all")),
  );
}
