// The lines of a cart, and below them the scans that are not in it yet.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { LARGE_UNITS, priceText } from "../../shared/measures.js";
import { decimalInput, money, parseDecimal, quantity as quantityText } from "../../ui/formats.js";
import { h, useLayoutEffect, useMemo, useRef, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../catalogue.js";
import { iconButton } from "../icons.js";
import { focusField } from "../input-guards.js";
import { now } from "../offline/connection.js";
import { NumberInput } from "../scan/number-input.js";
import { OpenScan } from "../scan/open-scans.js";
import { takeText } from "../scan/scan-field.js";
import { MAX_QUANTITY, setQuantity } from "./basket.js";
import { Cart } from "./cart.js";

/**
 * @import {Line} from "./basket.js"
 * @import {Till} from "../till.js"
 * @typedef {{till: Till, cart: Cart, onDiscount?: ((line: Line) => void) | undefined}} Props
 * @typedef {Props & {line: Line, total: string, available: number | undefined, isNewest: boolean, isRetired: boolean}} LineProps
 */

const t = texts("counter");

/** Return a cart of a view's own. @param {Till} till */
export function useCart(till) {
  const [cart] = useState(() => new Cart(till));
  useLayoutEffect(() => {
    till.carts.add(cart);
    return () => void till.carts.delete(cart);
  }, []);
  return cart;
}

/** @param {Props} props */
export function CartLines({ till, cart, onDiscount }) {
  const list = useRef(/** @type {HTMLUListElement | null} */ (null));
  const { basket, priced, scans } = cart;
  useLayoutEffect(() => {
    list.current
      ?.querySelector(scans.entries.length ? "li.open-scan:last-child" : ".newest")
      ?.scrollIntoView({ block: "nearest" });
  }, [till.message, scans.entries.length]);
  const available = new Map(cart.shortages.map((short) => [short.product_id, short.available]));
  const removeCard = (/** @type {number} */ index) =>
    cart.set({ ...basket, cards: basket.cards.filter((_, one) => one !== index) });
  return h(
    "ul",
    { ref: list, class: "lines" },
    basket.lines.map((line, index) =>
      h(KeptLine, {
        key: `line ${line.id}`,
        till,
        cart,
        line,
        onDiscount,
        total: toDecimal(priced.lines[index].total, till.places),
        available: available.get(line.product.product_id),
        isNewest: line.id === cart.newestLineId,
        isRetired: !line.orderTaxes && till.copy.retired.has(line.product.product_id),
      }),
    ),
    basket.cards.map(({ code, amount }, index) =>
      h(
        "li",
        { key: `card ${index}` },
        h("span", { class: "name" }, t("gift_card_ending", { ending: code.slice(-4) })),
        h("span", { class: "number total" }, money(amount)),
        h(
          "span",
          { class: "stepper" },
          iconButton("close", t("remove", { name: t("GIFT_CARD") }), () => removeCard(index)),
        ),
      ),
    ),
    scans.entries.map((entry) => h(OpenScan, { key: `scan ${entry.id}`, till, cart, entry })),
  );
}

/** Draw a line again only when its properties change, so that a scan costs the same in a long basket. @param {LineProps} props */
const KeptLine = (props) => useMemo(() => h(CartLine, props), Object.values(props));

/** @param {LineProps} props */
function CartLine({ till, cart, line, total, available, isNewest, isRetired, onDiscount }) {
  const [draft, setDraft] = useState(/** @type {string | null} */ (null));
  const [isRefused, setRefused] = useState(false);
  const { product, quantity } = line;
  const { unit } = product;
  const name = nameOf(product);
  const places = unit ? 3 : 0;

  /** @param {number} units */
  function set(units) {
    setRefused(false);
    cart.set(setQuantity(cart.basket, line.id, units, now()));
    if (!units) {
      focusField();
    }
  }

  /** @param {string | null} text */
  function commit(text) {
    setDraft(null);
    if (text?.trim()) {
      const decimal = parseDecimal(text, places);
      const units = decimal === null ? -1 : Number(toUnits(decimal, places));
      if (units >= 0 && units <= MAX_QUANTITY) {
        set(units);
      } else {
        setRefused(true);
        till.say(t("quantity_unchanged", { name }), "bad");
      }
    }
  }

  const notes = [
    isRefused && t(unit ? "not_a_measure" : "not_whole"),
    line.priceBefore && t("price_changed", { before: money(line.priceBefore) }),
    isRetired && t("retired"),
    available !== undefined && t("only_in_stock", { quantity: quantityText(available, unit) }),
  ];
  return h(
    "li",
    { class: isNewest ? "newest" : "" },
    h("span", { class: "name" }, name),
    h("span", { class: "number total" }, money(total)),
    h("span", { class: "number soft unit" }, priceText(line.price, unit, product.price_per)),
    h(
      "span",
      { class: "stepper" },
      onDiscount && iconButton("percent", t("discount_on", { name }), () => onDiscount(line)),
      !unit && iconButton("minus", t("one_less", { name }), () => set(quantity - 1)),
      h(NumberInput, {
        till,
        class: unit ? "units measure" : "units",
        "aria-label": t("quantity_of", { name }),
        value: draft ?? decimalInput(toDecimal(BigInt(quantity), places)),
        onValue: setDraft,
        onFocus: (/** @type {{currentTarget: HTMLInputElement}} */ event) => event.currentTarget.select(),
        onBlur: (/** @type {{currentTarget: HTMLInputElement}} */ event) =>
          draft !== null && commit(event.currentTarget.value),
        onEnter: leave,
        onScan(text) {
          leave();
          takeText(till, text);
        },
      }),
      unit && h("span", { class: "soft" }, LARGE_UNITS[unit]),
      unit
        ? iconButton("close", t("remove", { name }), () => set(0))
        : iconButton("plus", t("one_more", { name }), () => set(quantity + 1)),
    ),
    notes.filter(Boolean).map((note) => h("span", { class: "line-note" }, note)),
  );
}

/** Leaving a quantity's field applies what it has. */
function leave() {
  /** @type {HTMLElement | null} */ (document.activeElement)?.blur();
  focusField();
}
