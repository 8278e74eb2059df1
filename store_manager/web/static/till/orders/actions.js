// What an order's status and the caller's role allow, and which of it is the next step.

import { listCorrections } from "../../shared/orders/corrections.js";
import { isSale, places } from "../../shared/orders/labels.js";
import { printOrder, printReceipt } from "../../shared/orders/printing.js";
import { inUnits, refundable, unitsToReturn } from "../../shared/orders/refunds.js";
import { versionOf } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { worksAt } from "../../ui/locations.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { orderAgain } from "./repeat.js";
import { correctableEntries } from "./steps.js";

/**
 * @import { Order } from "../../shared/orders/refunds.js"
 * @import { Till } from "../till.js"
 * @import { Step } from "./order.js"
 * @typedef {{ name: string, label: string, run: () => unknown }} OrderAction
 */

const t = texts("orders");

const NEXT_STEPS = ["pay", "hand_over", "return"];
const FREQUENT = ["change_items", "print_order", "exchange", "swap", "print_receipt"];
const MAX_FREQUENT = 2;

/** Return the allowed actions, the likeliest first. @param {Till} till @param {Order} order @param {(step: Step) => void} begin @returns {OrderAction[]} */
export function listActions(till, order, begin) {
  const { order_id, status, lines, entries } = order;
  const isHere = order.location === till.location;
  const isOwn = worksAt(order.location);
  const isUnpaid = status === "CONFIRMED";
  const isOpen = isOwn && (isUnpaid || status === "PAID");
  const isSold = status === "PAID" || isSale(order);
  const isOver = isSale(order) || status === "CANCELLED";
  const hasGoodsOut = lines.some((line) => unitsToReturn(inUnits(line)) > 0);
  const hasMoneyLeft = isSold && Number(order.paid) > 0 && refundable(order, places()) > 0n;
  const hasReceipt = isSold && lines.length > 0 && entries.length > 0;
  const mayRepeat = may("repeat_order") && may("quote_order") && may("place_order");
  const copy = entries.some((entry) => entry.till); // a till has offered the original
  /** @param {Step} name */
  const step = (name) => ({ name, label: t(`step_${name}`, { due: money(order.due) }), run: () => begin(name) });
  /** @param {string} name @param {() => unknown} run */
  const action = (name, run) => ({ name, label: t(name), run });
  const actions = [
    isUnpaid && may("pay_order") && step("pay"),
    status === "PAID" && isHere && may("fulfil_order") && step("hand_over"),
    hasGoodsOut && till.mayAsk("return_items") && step("return"),
    hasGoodsOut && till.mayAsk("exchange_items") && step("exchange"),
    status === "PAID" && isHere && may("place_order") && till.mayAsk("give_up_items") && step("swap"),
    isUnpaid && isHere && may("change_items") && action("change_items", () => till.changeOrder(order)),
    isUnpaid && may("print_order") && action("print_order", () => printOrder(order_id, versionOf(order))),
    status === "PAID" &&
      may("print_order") &&
      action("print_packing_slip", () => printOrder(order_id, versionOf(order))),
    hasReceipt && may("print_receipt") && action("print_receipt", () => printReceipt(order_id, undefined, { copy })),
    ...(isOwn ? listCorrections(order, till.mayAsk("set_customer")).map(step) : []),
    hasMoneyLeft && till.mayAsk("return_items") && step("refund"),
    isOwn && correctableEntries(order).length > 0 && till.mayAsk("correct_payment") && step("correct"),
    isOver && isHere && lines.length > 0 && mayRepeat && action("repeat", () => orderAgain(till, order)),
    isOpen && till.mayAsk("give_up_items") && step("cancel"),
  ];
  return actions.filter((one) => one !== false);
}

/** Choose the one main button, the quiet ones beside it, and what is left for the menu. @param {OrderAction[]} actions */
export function arrange(actions) {
  const next = actions.find(({ name }) => NEXT_STEPS.includes(name));
  const frequent = actions.filter(({ name }) => FREQUENT.includes(name)).slice(0, MAX_FREQUENT);
  const rare = actions.filter((action) => action !== next && !frequent.includes(action));
  return { next, frequent, rare };
}
