// The expiry dates of a delivery's lines. The list keeps them among its `extras`.

import { Mistake } from "../../ui/errors.js";
import { incompleteDates } from "../../ui/form.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { focusPicker } from "../goods/picker.js";

/** @import { Item, Tally } from "../goods/tally.js" */

const t = texts("expiry");

/** A grocer enters dates with every delivery, and a boutique never. So the browser remembers the choice. */
const ASKS_KEY = "store-manager.expiry-dates";

/** @param {Item} product */
const nameOfDate = ({ product_id }) => `expires.${product_id}`;

/** @param {Tally} tally @param {boolean} isOffered Whether the list is one of goods that come from a supplier. */
export function useExpiryDates(tally, isOffered) {
  const [isAsked, setAsked] = useState(localStorage.getItem(ASKS_KEY) !== null);
  const { lines, extras, pending } = tally.draft;
  const dayOf = (/** @type {Item} */ product) => extras[nameOfDate(product)] || undefined;
  const hasDates = lines.some((line) => dayOf(line.product));
  const isShown = isOffered && (isAsked || hasDates);

  /** @param {boolean} isOn */
  function ask(isOn) {
    if (isOn) {
      localStorage.setItem(ASKS_KEY, "yes");
    } else {
      localStorage.removeItem(ASKS_KEY);
    }
    setAsked(isOn);
  }

  const box = h("input", {
    type: "checkbox",
    checked: isShown,
    disabled: hasDates || Boolean(pending),
    onChange: (event) => ask(event.currentTarget.checked),
  });
  return {
    isShown,
    dayOf,
    title: t("expires_on"),
    choice: isOffered && h("label", { class: "check" }, box, t("enter_dates")),
    /** @param {Item} product */
    input: (product) =>
      h("input", {
        type: "date",
        class: dayOf(product) ? "expiry-date" : "expiry-date is-empty",
        name: nameOfDate(product),
        value: dayOf(product) ?? "",
        max: "2099-12-31",
        disabled: Boolean(pending),
        "aria-label": t("expiry_of", { name: nameOf(product) }),
        onInput: (event) => tally.typeExtra(nameOfDate(product), event.currentTarget.value),
        onKeyDown: (event) => event.key === "Enter" && focusPicker(),
      }),
    /** Throw if a date is half typed, which a browser gives as none. */
    requireComplete() {
      const incomplete = incompleteDates(document.body);
      const line = lines.find(({ product }) => nameOfDate(product) in incomplete);
      if (line) {
        throw new Mistake(t("needs_day", { name: nameOf(line.product) }));
      }
    },
  };
}
