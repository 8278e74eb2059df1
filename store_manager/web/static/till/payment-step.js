// The payment step: cash with change, a bank card, gift cards, store credit, points and an account, alone or together.
// One row chooses the method. Cash, card and the shop's own methods share its first place, so the usual sale needs no choice.

import { min, sum, toDecimal, toUnits } from "../shared/amounts.js";
import { beep } from "../shared/beep.js";
import { likeliest } from "../shared/keystrokes.js";
import { methodName, ownMethods } from "../shared/orders/labels.js";
import { call, Refused } from "../ui/api.js";
import { confirm, Dialog } from "../ui/dialog.js";
import { explain, Mistake } from "../ui/errors.js";
import { money, parseMoney } from "../ui/formats.js";
import { Keypad } from "../ui/keypad.js";
import { useLoad } from "../ui/loading.js";
import { Notice } from "../ui/notice.js";
import { h, useLayoutEffect, useRef, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { useAccount } from "./account.js";
import { describeBalances } from "./balances.js";
import { roundCash } from "./basket/pricing.js";
import { applyTenders, isMoney, MAX_TENDERS, paymentOf, roundSums } from "./basket/tenders.js";
import { iconButton } from "./icons.js";
import { focusField } from "./input-guards.js";
import { usableCodeOf } from "./new-code.js";
import { GiftCardCode } from "./sale-dialogs.js";
import { isGiftCardCode } from "./scan/codes.js";
import { NumberInput } from "./scan/number-input.js";
import { takeText } from "./scan/scan-field.js";

/**
 * @import {Paid, Payment, Tender} from "./basket/tenders.js"
 * @typedef {object} Props
 * @property {import("./till.js").Till} till
 * @property {string} total What is due.
 * @property {string | null} [creditOwner] The customer whose store credit, points and account may pay.
 * @property {{amount: string}[]} [cardsSold] The gift cards in the total, for which points can't pay.
 * @property {boolean} [allowsPart] Whether the step can end with a deposit.
 * @property {string | false} [warning]
 * @property {boolean} [isBlocked] Whether the total may still change.
 * @property {Tender[]} [tenders] What was put down before the step was left.
 * @property {(tenders: Tender[]) => void} [onTenders]
 * @property {(payments: Payment[], change: string, paid: Paid[]) => Promise<unknown>} onPay What it throws is shown.
 * @property {() => void} onCancel
 */

const t = texts("counter");
const own = texts("payment");

/** Name each tender with its amount. @param {Tender[]} tenders @param {number} places */
export const listTenders = (tenders, places) =>
  tenders.map((one) => `${methodName(one.method)} ${money(toDecimal(one.offered, places))}`).join(", ");

/** Ask before money that was taken is given back. A gift card has paid nothing yet. @param {Tender[]} tenders @param {number} places */
export async function confirmGivingBack(tenders, places) {
  const taken = tenders.filter(isMoney);
  return (
    taken.length === 0 ||
    confirm({
      title: t("leave_payment"),
      text: t("give_back", { payments: listTenders(taken, places) }),
      cancel: t("keep_payment"),
      action: t("give_back_amount", { amount: money(toDecimal(sum(taken.map((one) => one.offered)), places)) }),
    })
  );
}

/** @param {Props} props */
export function PaymentStep({
  till,
  total,
  creditOwner,
  cardsSold = [],
  allowsPart,
  warning,
  isBlocked,
  onPay,
  onCancel,
  ...kept
}) {
  const { places } = till;
  const [tenders, showTenders] = useState(kept.tenders ?? []);
  const [method, setMethod] = useState("");
  const [text, setText] = useState("");
  const [state, setState] = useState({ isBusy: false, failure: "" });
  const [asksForCard, setAsksForCard] = useState(false);
  const [otherAmount, setOtherAmount] = useState(0n);
  const isRunning = useRef(false);
  const step = toUnits(till.shop.cash_step ?? "0", places);
  const { paid, due } = applyTenders(toUnits(total, places), tenders, step);
  const format = (/** @type {bigint} */ units) => money(toDecimal(units, places));
  const mayUsePoints = till.isOnline && till.may("get_points");
  const { data: points, reload: reloadPoints } = useLoad(
    async () =>
      creditOwner && mayUsePoints ? call("GET", "/users/{user_id}/points", { path: { user_id: creditOwner } }) : null,
    [creditOwner, mayUsePoints],
  );
  /** @param {(one: Paid) => boolean} isMeant */
  const paidBy = (isMeant) => sum(paid.filter(isMeant).map((one) => one.amount));
  const pointsSpent = paidBy((one) => one.method === "STORE_POINTS");
  const pointsLeft = creditOwner && mayUsePoints && points ? toUnits(points.value, places) - pointsSpent : 0n;
  const charged = paidBy((one) => one.method === "STORE_ACCOUNT");
  const goods = toUnits(total, places) - sum(cardsSold.map((card) => toUnits(card.amount, places)));
  const goodsLeft = goods - pointsSpent - charged;
  const { account, reload: reloadAccount } = useAccount(till, creditOwner);
  const creditLeft = account ? toUnits(account.available, places) - charged : 0n;
  const usablePoints = min(pointsLeft, min(goodsLeft, due));
  useLayoutEffect(() => focusField(document.getElementById("tendered")), [method]);

  /** @param {Tender[]} next */
  function setTenders(next) {
    showTenders(next);
    kept.onTenders?.(next);
  }

  /** Run one action at a time, and show its failure. @param {() => Promise<unknown>} action */
  async function run(action) {
    if (isRunning.current || isBlocked) {
      return;
    }
    isRunning.current = true;
    till.say("");
    setState({ isBusy: true, failure: "" });
    focusField(); // the next customer's first scan may come before the response
    let failure = "";
    try {
      await action();
    } catch (error) {
      const isSpent = error instanceof Refused && error.code === "INSUFFICIENT_BALANCE" && error.problem.balance;
      failure = isSpent ? own("balance_fell", { balance: money(String(error.problem.balance)) }) : explain(error);
      if (isSpent) {
        reloadPoints();
        reloadAccount();
      }
      beep("bad");
      focusField(document.getElementById("tendered"));
    } finally {
      isRunning.current = false;
      setState({ isBusy: false, failure });
    }
  }

  /** @param {Tender[]} all */
  function finish(all) {
    const result = applyTenders(toUnits(total, places), all, step);
    if (result.paid.length < all.length) {
      throw new Mistake(t("paid_too_much"));
    }
    return onPay(
      result.paid.map((one) => paymentOf(one, places)),
      toDecimal(result.change, places),
      result.paid.map(withLeft),
    );
  }

  /** A total that has fallen takes less from a balance than was offered. @param {Paid} one */
  const withLeft = (one) =>
    one.left === undefined
      ? one
      : { ...one, left: toDecimal(toUnits(one.left, places) + one.offered - one.amount, places) };

  /** The tender that clears the debt is not kept if the sale is refused: the clerk takes it again. @param {Tender} tender */
  async function put(tender) {
    const result = applyTenders(due, [tender], step);
    if (result.paid.length === 0) {
      throw new Mistake(t("no_such_coins", { step: format(step) }));
    }
    if (result.due === 0n) {
      return finish([...tenders, tender]);
    }
    if (tenders.length + 1 >= MAX_TENDERS) {
      throw new Mistake(t("too_many_payments"));
    }
    setTenders([...tenders, tender]);
    setMethod("");
    setText("");
    focusField(document.getElementById("tendered"));
  }

  /** Return the typed amount, or undefined for an empty field. */
  function typedAmount(typed = text) {
    const amount = parseMoney(typed);
    if (typed.trim() && !(Number(amount) > 0)) {
      throw new Mistake(t("not_a_price"));
    }
    return amount === null ? undefined : toUnits(amount, places);
  }

  const payCash = (typed = text) => put({ method: "CASH", offered: typedAmount(typed) ?? roundCash(due, step) });

  async function payCard() {
    const offered = typedAmount() ?? due;
    if (offered > due) {
      throw new Mistake(t("card_above_due", { due: format(due) }));
    }
    return put({ method: "CARD", offered });
  }

  async function chooseOther() {
    const offered = typedAmount() ?? due;
    if (offered > due) {
      throw new Mistake(own("no_change", { due: format(due) }));
    }
    setOtherAmount(offered);
  }

  /** @param {string} method */
  function payOther(method) {
    setOtherAmount(0n);
    return put({ method, offered: otherAmount });
  }

  async function payPoints(typed = text) {
    const offered = typedAmount(typed) ?? usablePoints;
    if (offered > usablePoints) {
      throw new Mistake(own("points_at_most", { amount: format(usablePoints) }));
    }
    return put({ method: "STORE_POINTS", offered, left: toDecimal(pointsLeft - offered, places) });
  }

  async function payOnAccount(typed = text) {
    const payable = min(goodsLeft - paidBy((one) => one.method === "STORE_CREDIT"), due);
    const most = min(creditLeft, payable);
    const offered = typedAmount(typed) ?? most;
    if (offered > most || most <= 0n) {
      const reason = payable < due && payable <= creditLeft ? "account_only_goods" : "account_at_most";
      throw new Mistake(own(reason, { amount: format(most > 0n ? most : 0n) }));
    }
    return put({ method: "STORE_ACCOUNT", offered, left: toDecimal(creditLeft - offered, places) });
  }

  /** @param {"GIFT_CARD" | "STORE_CREDIT"} method @param {{code: string} | {user_id: string} | {order_id: string}} body */
  async function payFromBalance(method, body, typed = text) {
    const card = await call("POST", "/gift-cards/lookup", { body });
    const balance = toUnits(card.balance ?? "0", places) - paidBy((one) => one.cardId === card.card_id);
    const wanted = typedAmount(typed);
    if (balance <= 0n || balance < (wanted ?? 0n)) {
      throw new Mistake(t("balance_is", { balance: format(balance) }));
    }
    const offered = min(wanted ?? balance, due);
    const source = await usableCodeOf(card, Object.values(body)[0]);
    return put({ method, offered, cardId: card.card_id, source, left: toDecimal(balance - offered, places) });
  }

  /** @param {string} code A gift card's code, or the number of a return's receipt for its store credit. */
  async function payByCode(code, typed = text) {
    const mayBeOrder = /^[0-9A-Z]{8}$/i.test(code.replace(/[\s-]/g, ""));
    const { orders } = mayBeOrder ? await call("GET", "/orders", { query: { search: code } }) : { orders: [] };
    const order = orders.find(({ number }) => number.replace("-", "") === code.replace(/[\s-]/g, "").toUpperCase());
    if (!order) {
      return payFromBalance("GIFT_CARD", { code }, typed);
    }
    if (order.user_id && creditOwner && order.user_id !== creditOwner) {
      throw new Mistake(t("credit_of_another"));
    }
    return payFromBalance("STORE_CREDIT", { order_id: order.order_id }, typed);
  }

  /** @param {string} scanned @param {string} typed */
  function onScan(scanned, typed) {
    const code = likeliest(till.keys.readings(scanned));
    return isGiftCardCode(code) ? run(() => payByCode(code, typed)) : takeText(till, scanned);
  }

  async function cancel() {
    if (!isRunning.current && (await confirmGivingBack(tenders, places))) {
      setTenders([]);
      onCancel();
    }
  }

  const mayUseBalance = till.isOnline && till.may("find_gift_card");
  /** @type {Record<string, {name: string, action: string, pay: (typed?: string) => Promise<unknown>}>} */
  const methods = {
    "": { name: own("cash_or_card"), action: t("CASH"), pay: payCash },
    ...(mayUseBalance && {
      code: {
        name: t(creditOwner ? "GIFT_CARD" : "gift_card_or_credit"),
        action: own("enter_code"),
        pay: async () => setAsksForCard(true),
      },
    }),
    ...(mayUseBalance &&
      creditOwner && {
        credit: {
          name: t("STORE_CREDIT"),
          action: own("pay_with_credit"),
          pay: (typed) => payFromBalance("STORE_CREDIT", { user_id: creditOwner }, typed),
        },
      }),
    ...(account && {
      account: {
        name: t("STORE_ACCOUNT"),
        action: own("pay_on_account", { amount: format(creditLeft) }),
        pay: payOnAccount,
      },
    }),
    ...(usablePoints > 0n && {
      points: {
        name: t("STORE_POINTS"),
        action: own("pay_with_points", { amount: format(usablePoints) }),
        pay: payPoints,
      },
    }),
  };
  const chosen = methods[method] ?? methods[""];
  const isCash = chosen === methods[""];
  const mainId = isCash ? "pay-cash" : `pay-${method}`;
  const isOff = state.isBusy || Boolean(isBlocked);
  /** @param {string | undefined} id @param {string} label @param {() => Promise<unknown>} action */
  const button = (id, label, action, style = "large") =>
    h(
      "button",
      {
        key: id ?? label,
        id,
        type: "button",
        class: style,
        "data-once": "",
        "aria-disabled": isOff,
        onClick: () => run(action),
      },
      label,
    );
  /** A refusal stays until the clerk changes the method or the amount. @param {(value: string) => void} set */
  const correct = (set) => (/** @type {string} */ value) => {
    set(value);
    setState((before) => ({ ...before, failure: "" }));
  };
  const choices = Object.entries(methods).map(([key, one]) =>
    h(
      "button",
      {
        key,
        type: "button",
        class: "bare",
        "aria-pressed": one === chosen,
        "aria-disabled": isOff,
        onClick: () => isOff || correct(setMethod)(key),
      },
      one.name,
    ),
  );
  const cash = roundCash(due, step);
  const typed = parseMoney(text);
  const change = typed === null || !isCash ? -1n : toUnits(typed, places) - cash;
  const hint = change >= 0n ? h("strong", null, t("change_is", { amount: format(change) })) : t("amount_hint");
  return h(
    "section",
    {
      class: "payment",
      "aria-label": t("payment"),
      onKeyDown: (event) => event.key === "Escape" && !asksForCard && !otherAmount && cancel(),
    },
    h(
      "div",
      { class: "amount-due" },
      h("button", { id: "pay-back", type: "button", class: "quiet", onClick: cancel }, t("back")),
      h("h2", null, t(paid.length ? "still_due" : "due")),
      h(
        "p",
        null,
        h("strong", { id: "due", class: "number" }, format(due)),
        cash !== due && h("span", { class: "soft number" }, t("in_cash", { amount: format(cash) })),
      ),
    ),
    h(
      "div",
      { class: "tenders" },
      isBlocked && h(Notice, { kind: "warn" }, t("scans_first")),
      tenders.map((one) =>
        h(
          "p",
          { class: "figure" },
          h("span", null, methodName(one.method), h("span", { class: "soft" }, describeBalances([one]))),
          h("span", { class: "number" }, format(one.offered)),
          iconButton(
            "close",
            t("remove", { name: methodName(one.method) }),
            () => isOff || setTenders(tenders.filter((other) => other !== one)),
          ),
        ),
      ),
      warning && h(Notice, { kind: "warn" }, warning),
    ),
    state.failure && h(Notice, { kind: "bad" }, state.failure),
    due > 0n && [
      choices.length > 1 && h("div", { class: "options", role: "group", "aria-label": own("method") }, choices),
      h(
        "div",
        { class: "field amount-given" },
        h("label", { for: "tendered" }, t("amount_given")),
        h(NumberInput, {
          id: "tendered",
          till,
          value: text,
          onValue: correct(setText),
          onScan,
          onEnter: (entered) =>
            entered.trim() ? run(() => chosen.pay(entered)) : document.getElementById(mainId)?.focus(),
          "aria-describedby": "tendered-hint",
        }),
        h("span", { id: "tendered-hint", class: "hint" }, state.isBusy ? t("booking") : hint),
      ),
      h(
        Keypad,
        { field: "tendered", hasDecimals: places > 0 },
        isCash &&
          roundSums(due, step, places).map((offered) =>
            button(undefined, format(offered), () => put({ method: "CASH", offered }), "quiet"),
          ),
      ),
    ],
    h(
      "div",
      { class: "ways" },
      due === 0n
        ? button("pay-finish", t("finish"), async () => finish(tenders))
        : [
            allowsPart &&
              paid.length > 0 &&
              button("pay-part", t("take_deposit"), async () => finish(tenders), "quiet"),
            button(mainId, chosen.action, chosen.pay),
            isCash && button("pay-card", t("CARD"), payCard),
            isCash && ownMethods().length > 0 && button("pay-other", own("other"), chooseOther, "large quiet"),
          ],
    ),
    otherAmount > 0n &&
      h(
        Dialog,
        { title: own("other_title", { amount: format(otherAmount) }), onClose: () => setOtherAmount(0n) },
        h(
          "div",
          { class: "stack own-methods" },
          ownMethods().map((one) => button(undefined, methodName(one), () => payOther(one))),
        ),
        h(
          "div",
          { class: "buttons" },
          h(
            "button",
            { type: "button", class: "quiet", autofocus: true, onClick: () => setOtherAmount(0n) },
            t("back"),
          ),
        ),
      ),
    asksForCard &&
      h(GiftCardCode, {
        till,
        onClose: () => setAsksForCard(false),
        onCode(code) {
          setAsksForCard(false);
          run(() => payByCode(code));
        },
      }),
  );
}
