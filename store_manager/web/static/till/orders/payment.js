// The payment step of an order or an exchange. The disk keeps its parts until they are sent to the store.

import { orderTitle } from "../../shared/orders/labels.js";
import { Unanswered } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { useLoad } from "../../ui/loading.js";
import { h, useEffect, useRef } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { PaymentStep } from "../payment-step.js";

/** @import { Tender } from "../basket/tenders.js" */

const t = texts("counter");

/**
 * The children say what is paid for.
 * @param {import("../payment-step.js").Props & { order: import("../../shared/orders/refunds.js").Order, children?: import("../../ui/preact.js").ComponentChildren }} props
 */
export function OrderPayment({ order, children, ...step }) {
  const { order_id: id, number } = order;
  const { till } = step;
  const stored = useLoad(() => till.partPayments.take(id), [id]);
  const changed = useRef(/** @type {Tender[] | undefined} */ (undefined));
  useEffect(
    () => () => {
      till.partPayments.release(id);
      till.changed();
    },
    [id],
  );

  /** Leave the step if another tab has the payment. Tell whether this tab goes on. @param {Tender[]} tenders */
  async function save(tenders) {
    const isOwn = await till.partPayments.save({ id, order: { order_id: id, number }, tenders }).catch(() => {
      till.say(t("no_storage"), "bad");
      return true;
    });
    if (!isOwn) {
      till.say(t("payment_taken_over"), "bad");
      step.onCancel();
    }
    return isOwn;
  }

  /** The parts leave the disk first, so that a payment that the store has booked never comes back. @type {typeof step.onPay} */
  async function onPay(...payment) {
    if (!(await save([]))) {
      throw new Mistake(t("payment_taken_over"));
    }
    try {
      return await step.onPay(...payment);
    } catch (error) {
      if (!(error instanceof Unanswered)) {
        await save(changed.current ?? stored.data?.tenders ?? []);
      }
      throw error;
    }
  }

  /** @param {Tender[]} tenders */
  function onTenders(tenders) {
    changed.current = tenders;
    save(tenders);
  }

  return h(
    "div",
    { class: "order-payment" },
    h(
      "section",
      { class: "paid-for", tabIndex: 0, "aria-label": orderTitle(order) },
      h("h2", null, orderTitle(order)),
      children,
    ),
    !stored.isLoading && h(PaymentStep, { ...step, tenders: stored.data?.tenders, onTenders, onPay }),
  );
}
