// Gift cards and store credit: the balance, its history, and a payout. The store keeps no codes, so there is no list.

import { decimalOf, methodName, methodOptions } from "../../shared/orders/labels.js";
import { printPayout } from "../../shared/orders/printing.js";
import { call, callOnce } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { dateTime, decimalInput, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may, shop } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { Route } from "../../ui/routes.js" */

const t = texts("gift-cards");

/** @param {Route} route */
export const View = ({ parts: [id] }) => (id ? h(Card, { key: id, id }) : h(Lookup, null));

function Lookup() {
  const form = useForm({ code: "" });
  /** @param {Values} values */
  const onSubmit = async ({ code }) =>
    go("gift-cards", (await call("POST", "/gift-cards/lookup", { body: { code } })).card_id);
  const field = h(Field, { name: "code", label: t("code"), hint: t("code_hint"), required: true, maxLength: 64 });
  return [
    h(Heading, { title: t("title") }),
    h("div", { class: "card" }, h(Form, { form, submit: t("look_up"), onSubmit }, field)),
    h("p", { class: "soft" }, t("about")),
  ];
}

/** @param {{ id: string }} props */
function Card({ id }) {
  const load = useLoad(() => call("GET", "/gift-cards/{card_id}", { path: { card_id: id } }), [id]);
  const [isPayingOut, setPayingOut] = useState(false);
  const [payout, setPayout] = useState(/** @type {Schema<"Payout"> | undefined} */ (undefined));
  /** @param {Schema<"Payout">} [done] */
  async function close(done) {
    await load.reload();
    setPayout(done);
    setPayingOut(false);
  }
  /** @param {Schema<"GiftCardOperation">} operation */
  const describe = ({ order_id, payout_id, amount }) =>
    payout_id
      ? [
          t("payout"),
          " ",
          h(Action, { class: "bare", run: () => printPayout(id, payout_id) }, texts("orders")("print")),
        ]
      : h("a", { href: href("sales", order_id ?? "") }, t(Number(amount) > 0 ? "credited" : "spent"));
  const card = load.data;
  const title = card ? (card.last4 ? t("card", { last4: card.last4 }) : t("credit")) : t("title");
  const mayPayOut = may("pay_out_gift_card") && Number(card?.balance) > 0;
  return [
    h(
      Heading,
      { title, back: [href("gift-cards"), t("title")] },
      mayPayOut && h("button", { type: "button", class: "quiet", onClick: () => setPayingOut(true) }, t("pay_out")),
    ),
    payout &&
      h(Notice, { kind: "good" }, t("paid_out", { amount: money(payout.paid_out), method: methodName(payout.method) })),
    loaded(load, ({ balance, operations }) => [
      h(
        "dl",
        { class: "tiles" },
        h("div", { class: "card" }, h("dt", null, t("balance")), h("dd", null, money(balance))),
      ),
      operations.length === 0
        ? h(Empty, { title: t("unused") })
        : table({
            label: t("history"),
            rows: operations,
            columns: [
              { title: t("when"), cell: (one) => dateTime(one.at) },
              { title: t("what"), cell: describe },
              { title: t("who"), isWide: true, cell: (one) => signedBy(one.made_by) },
              { title: t("amount"), isNumber: true, cell: (one) => money(one.amount) },
            ],
          }),
      isPayingOut && h(Payout, { id, balance, onClose: close }),
    ]),
  ];
}

/** @param {{ id: string, balance: string, onClose: (done?: Schema<"Payout">) => unknown }} props */
function Payout({ id, balance, onClose }) {
  const tills = (shop()?.tills ?? []).map(({ till, name }) => [till, name || till]);
  const form = useForm({ amount: decimalInput(balance), method: "CASH", till: tills[0]?.[0] });
  /** @param {Values} values */
  async function onSubmit({ amount, method, till }) {
    const body = { amount, method, till: till ?? undefined };
    await onClose(await callOnce("POST", "/gift-cards/{card_id}/payouts", { path: { card_id: id }, body }));
  }
  return h(
    Dialog,
    { title: t("pay_out"), onClose: () => onClose() },
    h(
      Form,
      { form, submit: t("pay_out_now"), onSubmit, onCancel: () => onClose() },
      h("p", { class: "soft" }, t("pay_out_text")),
      h(Field, { name: "amount", label: t("amount"), kind: "money", required: true, min: decimalOf(1n), max: balance }),
      h(Field, { name: "method", label: t("method"), kind: "radio", options: methodOptions("CASH", "CARD") }),
      tills.length > 0 &&
        h(Field, { name: "till", label: t("till"), kind: "select", options: [...tills, ["", t("no_till")]] }),
    ),
  );
}
