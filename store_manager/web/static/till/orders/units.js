// The steppers with which people say how many units of each line are handed over, returned or cancelled.

import { LARGE_UNITS, parseUnits, priceText, unitsInput } from "../../shared/measures.js";
import { inUnits } from "../../shared/orders/refunds.js";
import { Field } from "../../ui/form.js";
import { quantity } from "../../ui/formats.js";
import { Keypad } from "../../ui/keypad.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { iconButton } from "../icons.js";
import { useReturnedKits } from "./returned-kits.js";

/** @import { FormState, Values } from "../../ui/form.js" */
/** @import { Line, Order, Units } from "../../shared/orders/refunds.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @typedef {(line: Line) => number} Available */

const t = texts("orders");

/** @param {Line} line */
const nameOf = (line) => `${line.product_id === line.pack_of ? "singles" : "units"}_${line.line}`;

/** Count in single units the packs that were opened, earlier or in a form. @param {Order} order @param {Values} values */
export const withOpenPacks = (order, values) => ({
  ...order,
  lines: order.lines.map((line) =>
    values[`open_${line.line}`] || line.returned_units % (line.pack_units ?? 1)
      ? { ...inUnits(line), name: t("single_units_of", { name: line.name }) }
      : line,
  ),
});

/** A wrong number counts as none; the form refuses it when it is sent. @param {Line} line @param {Values} values */
const unitsOf = (line, values) => parseUnits(values[nameOf(line)] ?? "", line) ?? 0;

/** Return the values of a form in which all available units are chosen. @param {Order} order @param {Available} available */
export const typedUnits = (order, available) =>
  Object.fromEntries(order.lines.map((line) => [nameOf(line), unitsInput(available(line), line)]));

/**
 * Return the units that a form's values choose.
 * @param {Order} order @param {Values} values @param {Available} available
 * @returns {Units[]}
 */
export const chosenUnits = (order, values, available) =>
  order.lines
    .map((line) => ({ line, quantity: unitsOf(line, values) }))
    .filter(({ line, quantity }) => quantity > 0 && quantity <= available(line));

/** Tell whether a form's values choose every available unit. @param {Line[]} lines @param {Values} values @param {Available} available */
export const choosesAll = (lines, values, available) =>
  lines.every((line) => unitsOf(line, values) === available(line));

/**
 * Return a form's values in which these parts are chosen too, or null if the order has too few of them left.
 * @param {Order} order @param {Available} available @param {Values} values @param {{productId: string, count: number}[]} parts
 */
export function withParts(order, available, values, parts) {
  const chosen = { ...values };
  for (const { productId, count } of parts) {
    let missing = count;
    for (const line of order.lines.filter((one) => one.product_id === productId)) {
      const added = Math.max(0, Math.min(missing, available(line) - unitsOf(line, values)));
      chosen[nameOf(line)] = unitsInput(unitsOf(line, values) + added, line);
      missing -= added;
    }
    if (missing > 0) {
      return null;
    }
  }
  return chosen;
}

/** Return a text that changes with the chosen units. @param {Units[]} chosen */
export const contentsOf = (chosen) => chosen.map(({ line, quantity }) => `${line.line}:${quantity}`).join();

/** Return units as an item of a request. A product may have lines at different prices. @param {Units} units */
export const namedLine = ({ line, quantity }) => ({
  product_id: line.product_id,
  line: line.line,
  quantity,
  unit: line.unit,
});

/**
 * A tap on a quantity opens the keypad below it. With `opensPacks`, pass the order through `withOpenPacks`.
 * @param {object} props
 * @param {Order} props.order
 * @param {FormState} props.form
 * @param {Available} props.available
 * @param {boolean} [props.opensPacks] For goods that come back. Whole kits can then be chosen too.
 * @param {boolean} [props.hasFocus] Whether a dialog begins in the first quantity.
 * @param {(line: Line) => ComponentChildren} [props.drawBelow]
 * @param {ComponentChildren} [props.children] A button above the lines.
 */
export function UnitFields({ order, form, available, opensPacks, hasFocus = true, drawBelow, children }) {
  const [typing, setTyping] = useState({ name: "", field: "" });
  const lines = order.lines.filter((line) => available(line) > 0);
  const kits = useReturnedKits(opensPacks ? order : null, form, (values, parts) =>
    withParts(order, available, values, parts),
  );

  /** @param {Line} line @param {number} index */
  function drawLine(line, index) {
    const [name, most, units] = [nameOf(line), available(line), unitsOf(line, form.values)];
    const isSingles = line.product_id === line.pack_of;
    const openPack = () => form.set({ [`open_${line.line}`]: true });
    const hasTwin = !isSingles && lines.some((other) => other !== line && other.product_id === line.product_id);
    const item = [line.name, line.reduced_label && texts("rewards")("reduced_label"), line.note]
      .filter(Boolean)
      .join(" · ");
    const field = {
      name,
      label: line.unit ? `${item} (${LARGE_UNITS[line.unit]})` : item,
      hint: t(hasTwin ? "available_at" : "available", {
        units: line.unit ? quantity(most / 1000, LARGE_UNITS[line.unit]) : quantity(most),
        price: priceText(line.unit_price, line.unit ?? undefined, line.price_per ?? 1),
      }),
      max: line.unit ? most / 1000 : most,
      placeholder: "0",
      inputMode: "none",
      autofocus: hasFocus && index === 0,
      onFocus: (/** @type {{ currentTarget: HTMLInputElement }} */ event) => event.currentTarget.select(),
      onClick(/** @type {{ currentTarget: HTMLInputElement }} */ { currentTarget }) {
        currentTarget.select();
        setTyping({ name, field: currentTarget.id });
      },
    };
    // What was weighed mostly comes back whole.
    const step = line.unit ? most : 1;
    /** @param {"minus" | "plus"} sign @param {string} label @param {number} next */
    const button = (sign, label, next) =>
      iconButton(sign, t(label, { name: item }), () =>
        form.set({ [name]: unitsInput(Math.max(0, Math.min(most, next)), line) }),
      );
    return h(
      "div",
      { key: name, class: units > 0 ? "unit-line chosen" : "unit-line" },
      h(Field, { kind: line.unit ? "decimal" : "whole", places: 3, ...field }),
      button("minus", line.unit ? "none_of" : "one_less", units - step),
      button("plus", line.unit ? "all_of" : "one_more", units + step),
      opensPacks &&
        line.pack_of &&
        !isSingles &&
        h("button", { type: "button", class: "bare", onClick: openPack }, t("single_units")),
      typing.name === name && h(Keypad, { field: typing.field, hasDecimals: Boolean(line.unit) }),
      drawBelow?.(line),
    );
  }

  const isAll = choosesAll(lines, form.values, available);
  const toggle = () => form.set(typedUnits(order, isAll ? () => 0 : available));
  return h(
    "div",
    { class: "unit-fields", onKeyDown: kits.onKeyDown },
    h(
      "div",
      { class: "unit-tools" },
      children,
      kits.buttons,
      h("button", { type: "button", class: "bare", onClick: toggle }, t(isAll ? "choose_none" : "choose_all")),
    ),
    lines.map(drawLine),
  );
}
