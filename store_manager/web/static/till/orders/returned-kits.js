// Chooses the parts of a whole kit in a return, by a button or by a scan of the kit's barcode.

import { Keystrokes } from "../../shared/keystrokes.js";
import { call } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { h, useRef } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { partsOf } from "../basket/kits.js";
import { identitiesOfScan, identityOfBarcode } from "../scan/codes.js";

/** @import { FormState, Values } from "../../ui/form.js" */
/** @import { Order } from "../../shared/orders/refunds.js" */
/** @import { Promotion } from "../basket/promotions.js" */
/** @typedef {(values: Values, parts: ReturnType<typeof partsOf>) => Values | null} AddParts */

const t = texts("rewards");

/** Return the kits that an order was sold with, as they are today. @param {Order} order */
async function readKits({ promotions = [] }) {
  const ids = promotions.map((one) => one.promotion_id);
  const all = ids.length > 0 ? (await call("GET", "/promotions", { quiet: true })).promotions : [];
  return all.filter((one) => one.barcode && ids.includes(one.promotion_id));
}

/**
 * Return the buttons for an order's kits, and the handler of the keys that are typed into its quantities.
 * @param {Order | null} order Null in a step that takes no kits. @param {FormState} form
 * @param {AddParts} addParts Returns the form's values with these parts chosen too, or null if the order lacks them.
 */
export function useReturnedKits(order, form, addParts) {
  const { data: kits = [] } = useLoad(async () => (order ? readKits(order) : []), []);
  const keys = useRef(new Keystrokes()).current;

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    const field = /** @type {HTMLInputElement} */ (event.target);
    keys.note(event);
    if (!(field.name && ["Enter", "Tab"].includes(event.key))) {
      return;
    }
    const { text, before } = keys.scanBefore(event.timeStamp) ?? { text: field.value, before: "" };
    const scanned = keys.readings(text).flatMap(identitiesOfScan);
    const kit = kits.find(({ barcode }) => scanned.includes(identityOfBarcode(barcode ?? "")));
    if (kit) {
      event.preventDefault();
      keys.clear();
      const values = { ...form.values, [field.name]: before };
      const chosen = addParts(values, partsOf(kit));
      form.set(chosen ?? values);
      if (!chosen) {
        form.fail(field.name, t("kit_not_left", { name: kit.name }));
      }
    }
  }

  const buttons = kits.map((kit) => {
    const chosen = addParts(form.values, partsOf(kit));
    const onClick = () => chosen && form.set(chosen);
    return h(
      "button",
      { type: "button", class: "bare", disabled: !chosen, onClick },
      t("choose_kit", { name: kit.name }),
    );
  });
  return { buttons, onKeyDown };
}
