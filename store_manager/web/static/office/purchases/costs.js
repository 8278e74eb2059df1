// Corrects what the goods of an arrival, or their freight, cost.

import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { decimalInput } from "../../ui/formats.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { sumOf } from "../consignments/lines.js";
import { priceUnitOf } from "../goods/units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"PurchaseOrder">} Order */
/** @typedef {{ step: Order["steps"][number], delivery: Schema<"DetailedDelivery">, save: (body: Schema<"PurchaseCosts">) => Promise<unknown> }} Props */

const t = texts("purchases");

/** Return a cost as the content of its field, without zeros beyond two places. @param {string | null} cost */
const showInput = (cost) => decimalInput(Number(cost) ? cost?.replace(/(\.\d\d\d*?)0+$/, "$1") : "");

/** @param {Props} props */
export function CorrectCosts(props) {
  const [isOpen, setOpen] = useState(false);
  const title = t(`correct_${props.step.action}`);
  return [
    h("button", { type: "button", class: "quiet", onClick: () => setOpen(true) }, title),
    isOpen && h(RightCosts, { ...props, title, onClose: () => setOpen(false) }),
  ];
}

/** @param {Props & { title: string, onClose: () => void }} props */
function RightCosts({ step, delivery, save, title, onClose }) {
  const lines = delivery.kind === "DELIVERY" ? delivery.items : [];
  const present = Object.fromEntries([
    ...lines.map((line) => [line.product_id, line.unit_cost]),
    ["freight", sumOf(delivery.items.map((line) => line.freight ?? "0"))],
  ]);
  const form = useForm(Object.fromEntries(Object.entries(present).map(([name, cost]) => [name, showInput(cost)])));

  /** @param {Record<string, any>} values */
  async function onSubmit(values) {
    const changed = Object.entries(values).filter(
      ([name, cost]) => cost !== null && (present[name] === null || Number(cost) !== Number(present[name])),
    );
    const { freight = null, ...costs } = Object.fromEntries(changed);
    const items = Object.entries(costs).map(([product_id, unit_cost]) => ({ product_id, unit_cost }));
    if (items.length === 0 && freight === null) {
      throw new Mistake(t("needs_right_cost"));
    }
    await save({ step: Number(step.step), ...(items.length > 0 && { items }), ...(freight !== null && { freight }) });
    onClose();
  }

  return h(
    Dialog,
    { title, onClose },
    h(
      Form,
      { form, submit: texts("ui")("save"), onSubmit, onCancel: onClose },
      h("p", null, t("correct_costs_text")),
      lines.map((line) =>
        h(Field, {
          name: String(line.product_id),
          label: [t("right_cost", { name: line.name }), priceUnitOf(line)].filter(Boolean).join(" / "),
          kind: "decimal",
          places: 4,
        }),
      ),
      h(Field, { name: "freight", label: t("right_freight"), kind: "money" }),
    ),
  );
}
