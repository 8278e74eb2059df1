// Says what a swap has come to, and offers to finish one that was interrupted.

import { sum } from "../../shared/amounts.js";
import { openDrawerFor } from "../../shared/equipment/drawer.js";
import { methodName, moneyOf } from "../../shared/orders/labels.js";
import { explain } from "../../ui/errors.js";
import { Action, Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { moneyToGive } from "./outcome.js";
import { dropSwap, runSwap } from "./swap-steps.js";

/** @import { Till } from "../till.js" */
/** @import { Outcome } from "./outcome.js" */
/** @import { Swap, Swapped, Undone } from "./swap-steps.js" */

const t = texts("orders");

/** @param {Swapped} result @param {string} headline @returns {Outcome} */
function describeSwapped({ oldOrder, newOrder, refunds, unspent, creditNote }, headline) {
  const toGive = moneyToGive(oldOrder, refunds);
  const methods = [...new Set(unspent.map(({ method }) => methodName(method)))].join(", ");
  const news = [
    t(headline),
    unspent.length > 0 && t("swap_unspent", { amount: moneyOf(sum(unspent.map(({ units }) => units))), methods }),
    creditNote === "missing" ? t("swap_lacks_note") : creditNote && t("swap_note", { number: creditNote.number }),
  ];
  const receipts = [
    ...newOrder.entries
      .slice(-1)
      .map(({ number }) => ({ label: t("print_receipt"), orderId: newOrder.order_id, entry: number })),
    ...(toGive.length + unspent.length > 0
      ? [{ label: t("swap_print_refund"), orderId: oldOrder.order_id, entry: refunds[0].number }]
      : []),
  ];
  const kind = unspent.length > 0 || creditNote === "missing" ? "warn" : "good";
  return { kind, sentences: [news.filter(Boolean).join(" "), ...toGive], receipts };
}

/** @param {Undone} result @returns {Outcome} */
function describeUndone({ cause, leftOver }) {
  const reason = typeof cause === "string" ? t(`swap_${cause}`) : `${t("swap_dropped")} ${explain(cause)}`;
  const sentences = [leftOver ? `${reason} ${t("swap_left_over", { number: leftOver.number })}` : reason];
  return { kind: cause === "dropped" ? "warn" : "bad", sentences };
}

/** Clear the message of the last scan, and bring the notices and the outcome into sight. @param {Till} till */
export function showTop(till) {
  till.say("");
  document.getElementById("main")?.scrollTo(0, 0);
}

/** Open the order that the customer now has, with the outcome. @param {Till} till @param {Swap} swap @param {Swapped | Undone} result */
export function showEnd(till, swap, result, headline = "swapped") {
  if (result.isSwapped) {
    openDrawerFor(result.refunds);
  }
  const orderId = result.isSwapped ? result.newOrder.order_id : swap.orderId;
  till.swaps.ended = {
    orderId,
    outcome: result.isSwapped ? describeSwapped(result, headline) : describeUndone(result),
  };
  go("orders", orderId);
  showTop(till);
}

/** @param {{ till: Till, swap: Swap }} props */
export function UnfinishedSwap({ till, swap }) {
  /** @param {typeof runSwap} steps @param {string} [headline] */
  const finish = async (steps, headline) => showEnd(till, swap, await till.swaps.finish(swap, steps), headline);
  return h(
    Notice,
    { kind: "warn" },
    h("p", null, t("swap_unfinished", { number: swap.number })),
    h(
      "div",
      { class: "buttons" },
      h(Action, { run: () => finish(runSwap) }, t("swap_finish")),
      h(Action, { class: "quiet", run: () => finish(dropSwap, "swap_too_late") }, t("swap_drop")),
    ),
  );
}
