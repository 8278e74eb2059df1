// Asks whether a count has included goods whose arrival is booked only now.

import { confirm } from "../../ui/dialog.js";
import { dateTime } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Counted } from "./counting.js" */
/** @import { Item } from "./lines.js" */

const t = texts("consignments");

/** @param {Counted} item */
const unitsOf = ({ quantity = 0, free = 0 }) => quantity + free;

/**
 * Return the items with the answers, or null if the person cancels. A surplus of over half the goods is proposed as them.
 * @param {Schema<"CountedSurplus">[]} surpluses @param {Counted[]} items @param {{ product: Item }[]} rows
 */
export async function askIfCounted(surpluses, items, rows) {
  /** @type {Map<string, boolean>} */
  const answers = new Map();
  const choices = surpluses.map(({ product_id, quantity, counted_at }) => {
    const [{ product }] = rows.filter((row) => row.product.product_id === product_id);
    const [item] = items.filter((one) => one.product_id === product_id);
    answers.set(product_id, 2 * quantity > unitsOf(item));
    const box = h("input", {
      type: "checkbox",
      defaultChecked: answers.get(product_id),
      onChange: (event) => answers.set(product_id, event.currentTarget.checked),
    });
    const values = { name: nameOf(product), quantity: showUnits(quantity, product), time: dateTime(counted_at) };
    return h("label", { class: "check" }, box, t("counted_line", values));
  });
  const question = { title: t("counted_question"), text: t("counted_text"), action: t("counted_action") };
  if (!(await confirm({ ...question, content: choices }))) {
    return null;
  }
  return items.map((item) =>
    answers.has(item.product_id)
      ? { ...item, already_counted: answers.get(item.product_id) ? unitsOf(item) : 0 }
      : item,
  );
}
