// A customer's account: its terms, its latest lines, and what a manager does with it.

import { describeAccount, explainChangedDebt, isInUse, PaymentDialog, paymentMethods } from "../../shared/accounts.js";
import { decimalOf, methodKey, methodName, methodOptions, unitsOf } from "../../shared/orders/labels.js";
import { printAccountPayment, printStatement } from "../../shared/orders/printing.js";
import { call, callOnce } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { dateTime, decimalInput, money } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { Payout } from "../gift-cards/view.js";
import { total } from "../reports/parts.js";
import { opener, Section } from "../section.js";
import { LATE } from "./debts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @typedef {{ account: Schema<"Statement">, onClose: () => unknown }} DialogProps */

const t = texts("accounts");

const FIRST_LINES = 5;

/** Return the debt with what was written off. @param {Schema<"Statement">} account */
const unpaidOf = ({ debt, written_off }) => decimalOf(unitsOf(debt) + unitsOf(written_off));

/** For a customer without an account, it is only the button that opens one. @param {{ userId: string }} props */
export function Account({ userId }) {
  const load = useLoad(() => call("GET", "/users/{user_id}/account/statement", { path: { user_id: userId } }), []);
  const [dialog, setDialog] = useState("");
  const [wrong, setWrong] = useState(/** @type {Schema<"StatementLine"> | null} */ (null));
  const [showsAll, setShowsAll] = useState(false);
  /** @param {string} name @param {Parameters<typeof may>[0]} needs */
  const button = (name, needs) => may(needs) && opener(t(name), () => setDialog(name));

  async function onClose() {
    await load.reload();
    setDialog("");
    setWrong(null);
  }

  /** @param {string} payment_id */
  async function reverse(payment_id) {
    if (
      await confirm({ title: t("reverse_title"), text: t("reverse_text"), action: t("reverse_now"), isDanger: true })
    ) {
      const path = { user_id: userId, payment_id };
      await call("DELETE", "/users/{user_id}/account/payments/{payment_id}", { path });
      await load.reload();
    }
  }

  /** @param {string} write_off_id */
  async function restore(write_off_id) {
    if (await confirm({ title: t("restore_title"), text: t("restore_text"), action: t("restore_now") })) {
      const path = { user_id: userId, write_off_id };
      await call("DELETE", "/users/{user_id}/account/write-offs/{write_off_id}", { path });
      await load.reload();
    }
  }

  /** @param {Schema<"Statement">} account */
  function draw(account) {
    const late = total(LATE, (age) => account[age]);
    const lines = [...account.lines].reverse();
    const reversed = new Set(lines.filter((line) => line.kind === "REVERSAL").map((line) => line.payment_id));
    /** @param {Schema<"StatementLine">} line */
    function actionsOf(line) {
      const { payment_id: id, write_off_id } = line;
      /** @param {string} name @param {() => Promise<unknown>} run */
      const action = (name, run) => h(Action, { class: "bare", run }, t(name));
      if (write_off_id) {
        return may("reverse_write_off") && action("reverse", () => restore(write_off_id));
      }
      return (
        id &&
        !reversed.has(id) && [
          action("receipt", () => printAccountPayment(userId, id, true)),
          may("correct_account_payment") && action("correct", async () => setWrong(line)),
          may("reverse_account_payment") && action("reverse", () => reverse(id)),
        ]
      );
    }
    return h(
      Section,
      { title: t("account"), buttons: button("terms", "set_account") },
      h("p", null, h("strong", null, describeAccount(account))),
      h("p", { class: "soft" }, t("terms_are", { limit: money(account.limit), days: account.due_days })),
      Number(account.written_off) > 0 &&
        h("p", { class: "soft" }, t("written_off", { amount: money(account.written_off) })),
      Number(late) > 0 && h(Notice, { kind: "warn" }, t("late", { amount: money(late) })),
      h(
        "div",
        { class: "buttons" },
        Number(unpaidOf(account)) > 0 && button("take_payment", "pay_account"),
        Number(account.debt) > 0 && button("write_off", "write_off_debt"),
        Number(unpaidOf(account)) < 0 && button("pay_out", "pay_out_gift_card"),
        may("print_statement") && h(Action, { class: "quiet", run: () => printStatement(userId) }, t("statement")),
        may("report_debts") && h("a", { class: "button quiet", href: href("customers", "debts") }, t("debts")),
      ),
      lines.length > 0 &&
        table({
          label: t("account"),
          rows: showsAll ? lines : lines.slice(0, FIRST_LINES),
          columns: [
            { title: t("what"), cell: (line) => describeLine(line, actionsOf(line)) },
            { title: t("amount"), isNumber: true, cell: (line) => money(line.amount) },
            { title: t("debt"), isNumber: true, isWide: true, cell: (line) => money(line.debt) },
          ],
        }),
      !showsAll && lines.length > FIRST_LINES && opener(texts("points")("show_all"), () => setShowsAll(true)),
    );
  }

  return loaded(load, (account) => [
    isInUse(account) || account.lines.length > 0 ? draw(account) : h("div", null, button("open", "set_account")),
    (dialog === "open" || dialog === "terms") && h(Terms, { account, onClose }),
    dialog === "take_payment" && h(PaymentDialog, { account, unpaid: unpaidOf(account), onClose }),
    wrong && h(Correction, { userId, payment: wrong, onClose }),
    dialog === "write_off" && h(WriteOff, { account, onClose }),
    dialog === "pay_out" && h(Payout, { id: account.card_id, balance: unpaidOf(account).replace("-", ""), onClose }),
  ]);
}

/** @param {Schema<"StatementLine">} line @param {import("../../ui/preact.js").ComponentChildren} actions */
const describeLine = ({ kind, at, order_id, order_number, invoice_number, method, note }, actions) =>
  h(
    "div",
    { class: "named" },
    h(
      "span",
      null,
      [t(kind), method && methodName(method), invoice_number && t("invoice", { number: invoice_number }), note]
        .filter(Boolean)
        .join(" · "),
      " ",
      order_id && h("a", { class: "number", href: href("sales", order_id) }, order_number),
      actions,
    ),
    h("span", { class: "soft small" }, dateTime(at)),
  );

/** @param {{ userId: string, payment: Schema<"StatementLine">, onClose: () => unknown }} props */
function Correction({ userId, payment, onClose }) {
  const others = paymentMethods().filter((one) => one !== methodKey(payment.method));
  const form = useForm({ method: others[0] });
  /** @param {Values} values */
  async function onSubmit({ method }) {
    const path = { user_id: userId, payment_id: payment.payment_id ?? "" };
    await call("PATCH", "/users/{user_id}/account/payments/{payment_id}", { path, body: { method } });
    await onClose();
  }
  return h(
    Dialog,
    { title: t("correct"), onClose },
    h(
      Form,
      { form, submit: t("save"), onSubmit, onCancel: onClose },
      h(Field, { name: "method", label: t("method"), kind: "radio", options: methodOptions(...others) }),
    ),
  );
}

/** @param {DialogProps} props */
function Terms({ account, onClose }) {
  const limit = Number(account.limit) ? decimalInput(account.limit) : "";
  const form = useForm({ limit, due_days: String(account.due_days) });
  /** @param {Values} values */
  async function onSubmit({ limit, due_days }) {
    const path = { user_id: account.user_id };
    await call("PUT", "/users/{user_id}/account", { path, body: { limit, due_days } });
    await onClose();
  }
  return h(
    Dialog,
    { title: t("terms"), onClose },
    h(
      Form,
      { form, submit: t("save"), onSubmit, onCancel: onClose },
      h(Field, { name: "limit", label: t("limit"), hint: t("limit_hint"), kind: "money", required: true, min: 0 }),
      h(Field, { name: "due_days", label: t("due_days"), kind: "whole", required: true, max: 365 }),
    ),
  );
}

/** @param {DialogProps} props */
function WriteOff({ account: { user_id, debt }, onClose }) {
  const form = useForm({ amount: decimalInput(debt), note: "" });
  /** @param {Values} values */
  async function onSubmit({ amount, note }) {
    const options = { path: { user_id }, body: { amount, note: note ?? undefined } };
    await callOnce("POST", "/users/{user_id}/account/write-offs", options).catch(explainChangedDebt);
    await onClose();
  }
  return h(
    Dialog,
    { title: t("write_off"), onClose },
    h(
      Form,
      { form, submit: t("write_off_now"), onSubmit, onCancel: onClose },
      h("p", { class: "soft" }, t("write_off_text")),
      h(Field, { name: "amount", label: t("amount"), kind: "money", required: true, min: decimalOf(1n), max: debt }),
      h(Field, { name: "note", label: t("reason"), maxLength: 500 }),
    ),
  );
}
