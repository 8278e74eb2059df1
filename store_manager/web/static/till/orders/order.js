// One order at the till, with the steps that its status allows.

import { openDrawerFor } from "../../shared/equipment/drawer.js";
import { OrderDetails } from "../../shared/orders/details.js";
import { CustomerName, locationMark, orderTitle, places, statusMark } from "../../shared/orders/labels.js";
import { printOrder } from "../../shared/orders/printing.js";
import { inUnits, refundable, unitsToReturn } from "../../shared/orders/refunds.js";
import { call, callOnce, Refused, versionOf } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { explain } from "../../ui/errors.js";
import { dateTime, money } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { locationName, worksAt } from "../../ui/locations.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { describeBalances } from "../balances.js";
import { paymentOf } from "../basket/tenders.js";
import { focusField } from "../input-guards.js";
import { useScanField } from "../scan/scan-field.js";
import { OrderCards } from "./cards.js";
import { SetCustomer } from "./customer.js";
import { Exchange } from "./goods.js";
import { drawOutcome, outcomeOf } from "./outcome.js";
import { OrderPayment } from "./payment.js";
import { Cancellation, Correction, correctableEntries, HandOver, Notes, Refund, Return, targetOf } from "./steps.js";

/** @import { Paid, Payment } from "../basket/tenders.js" */
/** @import { Till } from "../till.js" */
/** @import { Outcome } from "./outcome.js" */
/** @import { Order } from "../../shared/orders/refunds.js" */

const t = texts("orders");

const DIALOGS = {
  hand_over: HandOver,
  return: Return,
  refund: Refund,
  cancel: Cancellation,
  correct: Correction,
  notes: Notes,
};

/** @typedef {keyof typeof DIALOGS | "pay" | "deposit" | "exchange" | "customer"} Step */

/** Return the steps that an order and the caller's role allow. The first is the likeliest. @param {Till} till @param {Order} order @returns {Step[]} */
function stepsOf(till, order) {
  const { status, lines } = order;
  const isOwn = worksAt(order.location);
  const isOpen = isOwn && (status === "CONFIRMED" || status === "PAID");
  const isSold = status === "PAID" || status === "FULFILLED";
  const hasGoodsOut = lines.some((line) => unitsToReturn(inUnits(line)) > 0);
  const takesCustomer = isOwn && (isOpen || isSold) && !order.user_id && order.returns.length === 0;
  /** @type {[Step, boolean][]} */
  const steps = [
    ["pay", status === "CONFIRMED" && may("pay_order")],
    ["hand_over", status === "PAID" && order.location === till.location && may("fulfil_order")],
    ["return", hasGoodsOut && till.mayAsk("return_items")],
    ["exchange", hasGoodsOut && till.mayAsk("exchange_items")],
    ["notes", isOpen && may("change_order")],
    ["customer", takesCustomer && (order.entries.length > 0 ? till.mayAsk("set_customer") : may("change_order"))],
    ["refund", isSold && Number(order.paid) > 0 && refundable(order, places()) > 0n && till.mayAsk("return_items")],
    ["correct", isOwn && correctableEntries(order).length > 0 && till.mayAsk("correct_payment")],
    ["cancel", isOpen && till.mayAsk("give_up_items")],
  ];
  return steps.filter(([, isAllowed]) => isAllowed).map(([step]) => step);
}

/** @param {{ till: Till, id: string, deposit: string }} props */
export function OrderPage({ till, id, deposit }) {
  const load = useLoad(() => call("GET", "/orders/{order_id}", { path: { order_id: id } }), [id]);
  const [chosenStep, setStep] = useState(/** @type {Step | null} */ (deposit ? "deposit" : null));
  // The address keeps the deposit, and a reload must not ask for it twice.
  const isUnpaid = load.data?.status === "CONFIRMED" && load.data.entries.length === 0;
  const step = chosenStep === "deposit" && !isUnpaid ? null : chosenStep;
  const [outcome, setOutcome] = useState(/** @type {Outcome | null} */ (null));

  // An exchange takes the scans for its cart. During a payment, they must not lead away.
  const onText = (/** @type {string} */ typed) => (step ? till.say(t("finish_step"), "bad") : go("orders", typed));
  useScanField(till, { label: t("find"), onText });

  /** End the step. The order is read again, because a step without a response may have been booked. @param {Outcome | null} ended */
  async function end(ended) {
    await load.reload();
    setStep(null);
    setOutcome(ended);
    requestAnimationFrame(() => document.querySelector("main :focus") ?? focusField());
  }

  /** @param {Order} order @param {Promise<Order>} request @param {string} sentence */
  async function finish(order, request, sentence) {
    try {
      const changed = await request;
      openDrawerFor(changed.entries.slice(order.entries.length));
      await end(outcomeOf(sentence, changed, order.entries.length));
    } catch (error) {
      if (!(error instanceof Refused && error.code === "VERSION_STALE")) {
        throw error;
      }
      await end({ kind: "bad", sentences: [t("changed_meanwhile")] });
    }
  }

  /** Book the payments in turn, each on the version that the one before has left. @param {Order} order @param {Payment[]} payments @param {Paid[]} paid */
  async function pay(order, payments, paid) {
    let latest = order;
    try {
      for (const payment of payments.length ? payments : [{}]) {
        latest = await callOnce("POST", "/orders/{order_id}/payment", {
          ...targetOf(latest),
          body: { ...payment, till: till.code },
        });
      }
    } catch (error) {
      if (latest === order) {
        return finish(order, Promise.reject(error), "");
      }
      openDrawerFor(latest.entries.slice(order.entries.length));
      return end({ kind: "bad", sentences: [`${t("paid_partly")} ${explain(error)}`] });
    }
    openDrawerFor(latest.entries.slice(order.entries.length));
    const sentence = latest.status === "PAID" ? t("paid") : t("deposit_paid", { due: money(latest.due) });
    const outcome = outcomeOf(sentence, latest, order.entries.length);
    await end({ ...outcome, sentences: [...outcome.sentences, ...describeBalances(paid)] });
  }

  /** @param {Order} order */
  function drawBody(order) {
    const onCancel = () => end(null);
    if (step === "pay" || step === "deposit") {
      const creditOwner = order.user_id ?? undefined;
      // Only an order's last payment can have a rounding, so a deposit is the cash that was really taken.
      const isPart = step === "deposit" && Number(deposit) < Number(order.due);
      const asTaken = (/** @type {Paid} */ one) =>
        paymentOf({ ...one, amount: one.amount + one.rounding }, till.places);
      return h(
        "div",
        { class: "card order-step" },
        h(OrderPayment, {
          till,
          order,
          total: step === "deposit" ? deposit : order.due,
          creditOwner,
          allowsPart: true,
          onPay: (payments, _change, paid) => pay(order, isPart ? paid.map(asTaken) : payments, paid),
          onCancel,
        }),
      );
    }
    if (step === "exchange") {
      return h(Exchange, { till, order, onEnd: end });
    }
    const props = { order, onCancel, finish: finish.bind(null, order) };
    return [
      outcome && drawOutcome(outcome),
      order.location !== till.location && drawOtherLocation(till, order),
      h(Steps, { till, order, onStep: setStep }),
      h(OrderCards, { till, order }),
      h(OrderDetails, { order }),
      step &&
        h(
          Dialog,
          { title: t(`title_${step}`, { number: order.number }), onClose: onCancel },
          step === "customer"
            ? h(SetCustomer, { ...props, till })
            : h(DIALOGS[step], { ...props, till: till.code, location: till.namedLocation }),
        ),
    ];
  }

  return [
    h("a", { class: "back", href: href("orders") }, h("span", { "aria-hidden": "true" }, "‹ "), t("all_orders")),
    loaded(load, (order) => [
      h(
        "div",
        { class: "order-facts" },
        h("h2", null, orderTitle(order)),
        statusMark(order),
        locationMark(order),
        h("strong", null, h(CustomerName, { id: order.user_id, name: order.customer_name })),
        h("span", { class: "soft" }, dateTime(order.created_at)),
      ),
      drawBody(order),
    ]),
  ];
}

/** @param {Till} till @param {Order} order */
function drawOtherLocation(till, { location, status }) {
  const names = { there: locationName(location), here: locationName(till.location) };
  const sentence = { CONFIRMED: "waits_elsewhere", PAID: "waits_elsewhere", FULFILLED: "sold_elsewhere" }[
    String(status)
  ];
  return sentence && h(Notice, null, t(sentence, names));
}

/** @param {{ till: Till, order: Order, onStep: (step: Step) => void }} props */
function Steps({ till, order, onStep }) {
  const buttons = stepsOf(till, order).map((step) => {
    const look = step === "pay" || step === "hand_over" ? "" : step === "cancel" ? "danger" : "quiet";
    return h(
      "button",
      { key: step, type: "button", class: look, onClick: () => onStep(step) },
      t(`step_${step}`, { due: money(order.due) }),
    );
  });
  async function repeat() {
    go(
      "orders",
      (await callOnce("POST", "/orders/{order_id}/repeat", { path: { order_id: order.order_id } })).order_id,
    );
  }
  const isHere = order.location === till.location;
  const mayChange = isHere && order.status === "CONFIRMED" && may("change_items");
  const mayRepeat =
    isHere && ["FULFILLED", "CANCELLED"].includes(order.status) && order.lines.length > 0 && may("repeat_order");
  return h(
    "div",
    { class: "buttons" },
    buttons.slice(0, 1),
    mayChange && h(Action, { class: "quiet", run: () => till.changeOrder(order) }, t("change_items")),
    order.status === "CONFIRMED" &&
      may("print_order") &&
      h(Action, { class: "quiet", run: () => printOrder(order.order_id, versionOf(order)) }, t("print_order")),
    buttons.slice(1),
    mayRepeat && h(Action, { class: "quiet", run: repeat }, t("repeat")),
  );
}
