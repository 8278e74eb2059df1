// The step in which paid goods that have not left are swapped for others. `swap-steps.js` has its calls.

import { sum } from "../../shared/amounts.js";
import { decimalOf, figures, moneyOf, places, unitsOf } from "../../shared/orders/labels.js";
import { refundFor, splitByMethod, unitsToHandOver, unpacked } from "../../shared/orders/refunds.js";
import { Refused, Unanswered } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { Form, useForm } from "../../ui/form.js";
import { money } from "../../ui/formats.js";
import { Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useCart } from "../basket/cart-lines.js";
import { Rewards } from "../basket/rewards.js";
import { refresh } from "../checkout.js";
import { DiscountDialog } from "../sale-dialogs.js";
import { useScanField } from "../scan/scan-field.js";
import { sendAllowingShort } from "../shortages.js";
import { ExchangeDiscount, useSavingWhile } from "./exchange-discount.js";
import { contentsOfCart, drawCart, nameGoods, nameTotal, requireGoods, useCustomerOf, withTiles } from "./goods.js";
import { RefundMethod } from "./refund-method.js";
import { summaryOf, usePayback } from "./steps.js";
import { showEnd, showTop } from "./swap-outcome.js";
import { planSwap, runSwap } from "./swap-steps.js";
import { chosenUnits, contentsOf, namedLine, typedUnits, UnitFields } from "./units.js";

/** @import { Order, Units } from "../../shared/orders/refunds.js" */
/** @import { Flag, Shortage } from "../shortages.js" */
/** @import { Till } from "../till.js" */

const t = texts("orders");

/** Tell whether the cancelled units make up for a shortage. @param {Units[]} chosen @param {Shortage} shortage */
function isMadeUpBy(chosen, { product_id, requested, available }) {
  const freed = chosen.map(unpacked).filter(({ line }) => line.product_id === product_id);
  return requested - available <= sum(freed.map(({ quantity }) => BigInt(quantity)));
}

/** Tell whether some of a refund is money, and not points or the account. @param {Order} order @param {bigint} refund @param {bigint} credit */
const paysMoneyBack = (order, refund, credit) =>
  refund > 0n &&
  [...splitByMethod(order, refund, places(), credit).keys()].some(
    (method) => method !== "STORE_POINTS" && method !== "STORE_ACCOUNT",
  );

/** @param {{ till: Till, order: Order, onLeave: () => void }} props */
export function Swap({ till, order, onLeave }) {
  const cart = useCart(till);
  const hasOneLine = order.lines.filter((line) => unitsToHandOver(line) > 0).length === 1;
  const form = useForm({ ...(hasOneLine && typedUnits(order, unitsToHandOver)), method: "" });
  const [isDiscounting, setDiscounting] = useState(false);
  useScanField(till, { label: t("scan_new"), cart });
  useCustomerOf(order, cart);
  const chosen = chosenUnits(order, form.values, unitsToHandOver);
  const credit = refundFor(order, chosen, places());
  const total = unitsOf(cart.total);
  const due = total - credit;
  const hasMethod = paysMoneyBack(order, -due, total);
  const method = hasMethod ? form.values.method : "";
  const payback = usePayback(order, { refund: -due, chosen, credit: total }, method);
  useSavingWhile(cart, `${contentsOf(chosen)} ${nameGoods(cart)}`);

  /** Throws the refusal if the clerk can mend its cause in this form. @param {Flag} flag @returns {Promise<void>} */
  async function send(flag) {
    const goods = { ...cart.request(), location: till.namedLocation, ...flag };
    const summary = summaryOf(order, chosen, [
      t("in_exchange", { items: nameGoods(cart).join(", ") }),
      ...(goods.discounts ?? []).map(
        ({ reason }) => `${t("discount", { reason })} ${moneyOf(-cart.priced.discounts[0])}`,
      ),
      ...(due > 0n ? [t("to_pay", { amount: moneyOf(due) })] : payback.sentences),
    ]);
    const cancellation = { items: chosen.map(namedLine), method: method || undefined, expected_due: decimalOf(total) };
    const swap = planSwap(order, { goods, cancellation, till: till.code, places: places(), summary });
    const result = await cart.hold(() => till.swaps.begin(swap, runSwap)).catch(leaveIfUnfinished);
    if (!result) {
      return;
    }
    if (result.isSwapped || result.leftOver || !(result.cause instanceof Refused)) {
      return showEnd(till, swap, result);
    }
    const { code, problem } = result.cause;
    // The old order holds its units until the new one is placed, so the new one waits for them for a moment.
    const shortages = /** @type {Shortage[]} */ (problem.lines ?? []);
    if (code === "STOCK_SHORT" && !flag.allow_short && shortages.every((one) => isMadeUpBy(chosen, one))) {
      return send({ allow_short: true });
    }
    if (code === "TOTAL_CHANGED") {
      await refresh(till, cart);
    }
    throw result.cause;
  }

  /** The till's notice offers to finish it. @param {unknown} error */
  function leaveIfUnfinished(error) {
    if (!(error instanceof Unanswered || error instanceof Refused)) {
      throw error instanceof DOMException ? new Mistake(texts("counter")("no_storage")) : error;
    }
    onLeave();
    showTop(till);
  }

  async function onSubmit() {
    if (chosen.length === 0) {
      throw new Mistake(t("no_units"));
    }
    requireGoods(cart);
    const shortages = cart.shortages.filter((one) => !isMadeUpBy(chosen, one));
    await sendAllowingShort({ till, cart, action: "order" }, send, shortages);
  }

  const toPay = h(Notice, null, h("strong", null, t("to_pay", { amount: moneyOf(due) })));
  return withTiles(till, cart, [
    h(
      Form,
      {
        form,
        submit: t("swap_now"),
        onSubmit,
        onCancel: onLeave,
        summary: !cart.isEmpty && (due > 0n ? toPay : payback.notice),
        contents: `${contentsOf(chosen)} ${contentsOfCart(cart)}`,
      },
      h("h3", null, t("swap_out")),
      h(UnitFields, { order, form, available: unitsToHandOver }),
      h("h3", null, t("goes_out")),
      drawCart(till, cart, "scan_new"),
      h(ExchangeDiscount, { till, cart, chosen, credit, onOpen: () => setDiscounting(true) }),
      hasMethod && !cart.isEmpty && h(RefundMethod, { order, form }),
      figures([
        [nameTotal(cart, "new_value"), money(cart.total)],
        [t("swap_value"), moneyOf(-credit)],
      ]),
      h(Rewards, { till, cart }),
    ),
    isDiscounting && h(DiscountDialog, { till, cart, onClose: () => setDiscounting(false) }),
  ]);
}
