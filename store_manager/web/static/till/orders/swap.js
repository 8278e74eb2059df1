// The step in which paid goods that have not left are swapped for others, by one request.

import { sum } from "../../shared/amounts.js";
import { openDrawerFor } from "../../shared/equipment/drawer.js";
import { targetOf } from "../../shared/orders/corrections.js";
import { figures, moneyOf, unitsOf } from "../../shared/orders/labels.js";
import { unitsToHandOver, unpacked } from "../../shared/orders/refunds.js";
import { callOnce, Refused } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { Form, useForm } from "../../ui/form.js";
import { money } from "../../ui/formats.js";
import { Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { useCart } from "../basket/cart-lines.js";
import { Rewards } from "../basket/rewards.js";
import { refresh } from "../checkout.js";
import { awaitStep, noteChange } from "../offline/sent-steps.js";
import { DiscountDialog } from "../sale-dialogs.js";
import { useScanField } from "../scan/scan-field.js";
import { sendAllowingShort } from "../shortages.js";
import { ExchangeDiscount, useSavingWhile } from "./exchange-discount.js";
import {
  contentsOfCart,
  drawCart,
  nameGoods,
  nameTotal,
  paysBack,
  requireGoods,
  useCustomerOf,
  withTiles,
} from "./goods.js";
import { carryOutcome, outcomeOf } from "./outcome.js";
import { describePayback, usePreview } from "./preview.js";
import { RefundMethod } from "./refund-method.js";
import { summaryOf } from "./steps.js";
import { chosenUnits, contentsOf, namedLine, typedUnits, UnitFields } from "./units.js";

/** @import { Order, Units } from "../../shared/orders/refunds.js" */
/** @import { Flag, Shortage } from "../shortages.js" */
/** @import { Till } from "../till.js" */
/** @import { Outcome } from "./outcome.js" */

const t = texts("orders");

/** Tell whether the cancelled units make up for a shortage. @param {Units[]} chosen @param {Shortage} shortage */
function isMadeUpBy(chosen, { product_id, requested, available }) {
  const freed = chosen.map(unpacked).filter(({ line }) => line.product_id === product_id);
  return requested - available <= sum(freed.map(({ quantity }) => BigInt(quantity)));
}

/** Open the new order with the outcome. @param {Order} before @param {import("../../ui/api.js").Schema<"Swap">} done */
function showSwapped(before, { old_order, new_order }) {
  openDrawerFor(old_order.entries.slice(before.entries.length));
  const refunded = outcomeOf(t("swapped"), old_order, before.entries.length);
  const receipts = [
    ...(outcomeOf("", new_order, 0).receipts ?? []),
    ...(refunded.receipts ?? []).map((receipt) => ({ ...receipt, label: t("swap_print_refund") })),
  ];
  carryOutcome(new_order.order_id, { ...refunded, receipts });
  go("orders", new_order.order_id);
}

/** @param {{ till: Till, order: Order, onEnd: (outcome: Outcome | null) => Promise<void> }} props */
export function Swap({ till, order, onEnd }) {
  const cart = useCart(till);
  const hasOneLine = order.lines.filter((line) => unitsToHandOver(line) > 0).length === 1;
  const form = useForm({ ...(hasOneLine && typedUnits(order, unitsToHandOver)), method: "" });
  const [isDiscounting, setDiscounting] = useState(false);
  useScanField(till, { label: t("scan_new"), cart });
  useCustomerOf(order, cart);
  const chosen = chosenUnits(order, form.values, unitsToHandOver);
  const cancelled = chosen.map(namedLine);
  const method = form.values.method || undefined;
  const asked = { items: cancelled, swap_total: cart.total, method };
  const preview = usePreview(order, "cancellations", chosen.length > 0 ? asked : null);
  const { refund = "0", due = "0" } = preview.figures ?? {};
  useSavingWhile(cart, `${contentsOf(chosen)} ${nameGoods(cart)}`);

  /** @param {Flag} flag */
  async function send(flag) {
    const planned = await preview.settle();
    const { items, discounts = [], expected_total, apply_promotions, promotion_codes } = cart.request();
    const summary = summaryOf(order, chosen, [
      t("in_exchange", { items: nameGoods(cart).join(", ") }),
      ...discounts.map(({ reason }) => `${t("discount", { reason })} ${moneyOf(-cart.priced.discounts[0])}`),
      ...(planned && Number(planned.due) > 0
        ? [t("to_pay", { amount: money(planned.due) })]
        : describePayback(planned)),
    ]);
    const goods = { items, discounts, expected_total, apply_promotions, promotion_codes, ...flag };
    const body = { ...goods, cancelled, method, till: till.code };
    noteChange(order, t("step_swap"), "end");
    const request = callOnce("POST", "/orders/{order_id}/swaps", { ...targetOf(order), body, summary });
    showSwapped(order, await awaitStep(order.order_id, request));
    till.say("");
    document.getElementById("main")?.scrollTo(0, 0);
  }

  /** @param {unknown} error */
  async function handleRefusal(error) {
    const code = error instanceof Refused && error.code;
    if (code === "VERSION_STALE" || code === "IDEMPOTENCY_KEY_SPENT") {
      return onEnd({ kind: "bad", sentences: [t(code === "VERSION_STALE" ? "swap_changed" : "swap_dropped")] });
    }
    if (code === "TOTAL_CHANGED") {
      await refresh(till, cart);
    }
    throw error;
  }

  async function onSubmit() {
    if (chosen.length === 0) {
      throw new Mistake(t("no_units"));
    }
    requireGoods(cart);
    const shortages = cart.shortages.filter((one) => !isMadeUpBy(chosen, one));
    const sendHeld = (/** @type {Flag} */ flag) => cart.hold(() => send(flag));
    await sendAllowingShort({ till, cart, action: "order" }, sendHeld, shortages).catch(handleRefusal);
  }

  const toPay = h(Notice, null, h("strong", null, t("to_pay", { amount: money(due) })));
  return withTiles(till, cart, [
    h(
      Form,
      {
        form,
        submit: t("swap_now"),
        onSubmit,
        onCancel: () => onEnd(null),
        summary: !cart.isEmpty && (Number(due) > 0 ? toPay : preview.notice),
        contents: `${contentsOf(chosen)} ${contentsOfCart(cart)}`,
      },
      h("h3", null, t("swap_out")),
      h(UnitFields, { order, form, available: unitsToHandOver }),
      h("h3", null, t("goes_out")),
      drawCart(till, cart, "scan_new"),
      h(ExchangeDiscount, { till, cart, chosen, credit: unitsOf(refund), onOpen: () => setDiscounting(true) }),
      (paysBack(preview.figures) || method) && !cart.isEmpty && h(RefundMethod, null),
      figures([
        [nameTotal(cart, "new_value"), money(cart.total)],
        [t("swap_value"), moneyOf(-unitsOf(refund))],
      ]),
      h(Rewards, { till, cart }),
    ),
    isDiscounting && h(DiscountDialog, { till, cart, onClose: () => setDiscounting(false) }),
  ]);
}
