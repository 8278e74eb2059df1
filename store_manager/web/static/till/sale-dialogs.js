// The dialogs of a sale: customer and pick-up, discount, and gift cards.

import { sum, toDecimal, toUnits } from "../shared/amounts.js";
import { CustomerForm } from "../shared/customer-form.js";
import { likeliest } from "../shared/keystrokes.js";
import { call } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { Mistake } from "../ui/errors.js";
import { Field, Form, SearchField, useForm } from "../ui/form.js";
import { decimalInput, fromShopClock, money, number, shopClock, timezoneOf } from "../ui/formats.js";
import { loaded, useDebounced, useLoad } from "../ui/loading.js";
import { isChain, locationName } from "../ui/locations.js";
import { Action, Notice } from "../ui/notice.js";
import { h, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { AccountLine } from "./account.js";
import { priceBasket, setDiscount } from "./basket/basket.js";
import { nameOf } from "./catalogue.js";
import { basketAt } from "./checkout.js";
import { iconButton } from "./icons.js";
import { usableCodeOf } from "./new-code.js";
import { now } from "./offline/connection.js";

/** @typedef {{till: import("./till.js").Till, onClose: () => void}} Props */

const t = texts("counter");
const own = texts("payment");

const MAX_CARDS = 20;
const USUAL_REASONS = ["damaged", "regular", "price_match"];

/** Return the field of a customer that a search text belongs in. @param {string} text */
const fieldOf = (text) => (text.includes("@") ? "email" : /^[\d\s()+.-]+$/.test(text) ? "phone" : "name");

/** Each choice goes into the basket at once, so closing loses none. @param {Props & {onReserve?: () => Promise<void>, location?: string}} props */
export function CustomerDialog({ till, onClose, onReserve, location = till.location }) {
  const { cart } = till;
  const { customer, note, pickupAt } = cart.basket;
  const timezone = timezoneOf(location);
  const [typed, setTyped] = useState("");
  const [isAdding, setAdding] = useState(false);
  const search = useDebounced(typed.trim());
  const found = useLoad(
    async () => (search.length < 2 ? null : call("GET", "/users", { query: { search, limit: 8 } })),
    [search],
  );
  /** @param {string} label @param {Record<string, unknown>} attributes @param {(value: string) => object} read */
  const field = (label, attributes, read) =>
    h(
      "label",
      { class: "field" },
      label,
      h("input", {
        ...attributes,
        onInput: (event) => cart.set({ ...cart.basket, ...read(event.currentTarget.value) }),
      }),
    );
  /** @param {import("../ui/api.js").Schema<"User">} user */
  function choose({ user_id, name, email, tax_exemption, exempt_from }) {
    cart.setCustomer({ user_id, name: name ?? "", email, tax_exemption, exempt_from });
    setTyped("");
    setAdding(false);
  }
  /** @param {import("../ui/api.js").Schema<"User">} user */
  function choice(user) {
    const label = [user.name, user.phone ?? user.email].filter(Boolean).join(" · ");
    return h("button", { type: "button", class: "quiet", onClick: () => choose(user) }, label);
  }
  const text = typed.trim();
  const mayAdd = till.isOnline && till.may("create_user");
  /** A name that was only typed would be lost. @param {() => unknown} action */
  function finish(action) {
    if (text) {
      throw new Mistake(t(mayAdd ? "customer_not_chosen" : "customer_not_added", { text }));
    }
    return action();
  }
  if (isAdding) {
    return h(CustomerForm, { typed: { [fieldOf(text)]: text }, onSaved: choose, onClose: () => setAdding(false) });
  }
  const chooser = customer
    ? h(
        "p",
        { class: "figure" },
        h("strong", null, customer.name),
        iconButton("close", t("remove", { name: customer.name }), () => cart.setCustomer(null)),
      )
    : till.may("list_users") && [
        h(SearchField, { label: t("customer_search"), value: typed, onInput: setTyped }),
        loaded(
          found,
          (page) => page && (page.users.length ? page.users.map(choice) : h("p", { class: "soft" }, t("no_customer"))),
        ),
        text &&
          mayAdd &&
          h("button", { type: "button", class: "quiet", onClick: () => setAdding(true) }, t("add_customer")),
      ];
  return h(
    Dialog,
    { title: t(onReserve ? "keep_for_pickup" : "customer_and_note"), onClose },
    h(
      "div",
      { class: "stack" },
      chooser,
      customer && !onReserve && h(AccountLine, { till, userId: customer.user_id }),
      onReserve &&
        field(
          t("pickup_time"),
          { type: "datetime-local", defaultValue: pickupAt && shopClock(pickupAt, timezone) },
          (clock) => ({
            pickupAt: clock && fromShopClock(clock, timezone),
          }),
        ),
      field(t("note"), { defaultValue: note, maxLength: 500 }, (text) => ({ note: text.trim() })),
      onReserve &&
        isChain() &&
        h("p", null, h("strong", null, t("pickup_location", { location: locationName(location) }))),
      onReserve && h("p", null, t("reserve_text", { total: money(basketAt(till, location).total) })),
      h(
        "div",
        { class: "buttons" },
        h(Action, { key: text, run: () => finish(onReserve ?? onClose) }, t(onReserve ? "reserve" : "done")),
        onReserve && h("button", { type: "button", class: "quiet", onClick: onClose }, t("back")),
      ),
    ),
  );
}

/** Without a line, the discount is on the whole basket. @param {Props & {cart?: import("./basket/cart.js").Cart, line?: import("./basket/basket.js").Line}} props */
export function DiscountDialog({ till, cart = till.cart, line, onClose }) {
  const present = cart.basket.discounts.find((one) => one.lineId === line?.id);
  const form = useForm({
    kind: present?.amount ? "amount" : "percent",
    value: decimalInput(present?.amount ?? present?.percent),
    reason: present?.reason ?? "",
  });
  const goods = priceBasket(setDiscount(cart.basket, line?.id, null), till.shop, now()).lines;
  const left = cart.basket.lines.map((one, index) =>
    line && line.id !== one.id ? 0n : goods[index].total - (line ? 0n : goods[index].discount),
  );
  /** @param {Record<string, any>} values */
  function onSubmit({ kind, value, reason }) {
    cart.set(setDiscount(cart.basket, line?.id, Number(value) ? { [kind]: value, reason } : null));
    onClose();
  }
  const most = toDecimal(sum(left), till.places);
  const [refusal, setRefusal] = useState("");
  /** It becomes the same discount as a typed one, and needs the same approval. @param {import("../ui/api.js").Schema<"Shop">["saved_discounts"][number]} saved */
  function savedButton({ name, percent, amount }) {
    const onClick = () =>
      amount && toUnits(amount, till.places) > sum(left)
        ? setRefusal(own("above_goods", { name, amount: money(most) }))
        : onSubmit({ kind: amount ? "amount" : "percent", value: String(amount ?? percent), reason: name });
    return h(
      "button",
      { type: "button", class: "quiet", "aria-pressed": present?.reason === name, onClick },
      name,
      " ",
      h("strong", null, amount ? money(amount) : `${number(percent ?? 0, 4)}\u00a0%`),
    );
  }
  const saved = till.shop.saved_discounts ?? [];
  const kinds = ["percent", "amount"].map((kind) => [kind, t(`by_${kind}`)]);
  return h(
    Dialog,
    { title: line ? t("discount_on", { name: nameOf(line.product) }) : t("discount_on_all"), onClose },
    saved.length > 0 &&
      h(
        "div",
        { class: "saved-discounts", role: "group", "aria-label": own("saved_discounts") },
        saved.map(savedButton),
        refusal && h(Notice, { kind: "bad" }, refusal),
      ),
    h(
      Form,
      { form, submit: t("apply"), onSubmit, onCancel: onClose, keypad: "decimal" },
      h(
        "div",
        { class: "stack discount-fields" },
        h(Field, { name: "kind", label: t("discount_kind"), kind: "radio", options: kinds }),
        form.values.kind === "percent"
          ? h(Field, {
              name: "value",
              label: t("percent_off"),
              required: true,
              kind: "percent",
              max: 100,
              autofocus: true,
            })
          : h(Field, {
              name: "value",
              label: t("amount_off"),
              required: true,
              kind: "money",
              max: most,
            }),
        h(Field, {
          name: "reason",
          label: t("reason"),
          required: true,
          maxLength: 100,
          suggestions: USUAL_REASONS.map((name) => own(`reason_${name}`)),
        }),
      ),
    ),
  );
}

/** Adds a gift card to the basket. It is empty until the sale is booked. @param {Props} props */
export function SellGiftCard({ till, onClose }) {
  const { cart } = till;
  const form = useForm({ amount: "", code: "" });
  /** @param {Record<string, any>} values */
  async function onSubmit({ amount, code: typed }) {
    if (!Number(amount) || cart.basket.cards.length >= MAX_CARDS) {
      return form.fail("amount", t(Number(amount) ? "too_many_cards" : "not_a_price"));
    }
    const known = typed && likeliest(till.keys.readings(typed)).toUpperCase();
    const code = known
      ? await usableCodeOf(await call("POST", "/gift-cards/lookup", { body: { code: known } }), known)
      : (await call("POST", "/gift-cards")).code;
    cart.set({ ...cart.basket, cards: [...cart.basket.cards, { code, amount }] });
    onClose();
  }
  return h(
    Dialog,
    { title: t("sell_gift_card"), onClose },
    h(
      Form,
      { form, submit: t("add"), onSubmit, onCancel: onClose, keypad: "decimal" },
      h(Field, { name: "amount", label: t("amount"), required: true, kind: "money", max: 9_999_999 }),
      h(Field, { name: "code", label: t("card_to_reload"), hint: t("card_to_reload_hint"), maxLength: 64 }),
    ),
  );
}

/** @param {Props & {onCode: (code: string) => void}} props */
export function GiftCardCode({ till, onClose, onCode }) {
  const form = useForm({ code: "" });
  return h(
    Dialog,
    { title: t("gift_card_or_credit"), onClose },
    h(
      Form,
      {
        form,
        submit: t("use_card"),
        onSubmit: ({ code }) => onCode(likeliest(till.keys.readings(code))),
        onCancel: onClose,
      },
      h(Field, { name: "code", label: t("card_code"), hint: t("card_code_hint"), required: true, maxLength: 64 }),
    ),
  );
}
