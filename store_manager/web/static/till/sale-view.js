// The view of a sale: the basket grows with each scan, is paid, and becomes a slip.

import { confirm } from "../ui/dialog.js";
import { money, number, time } from "../ui/formats.js";
import { useLeaveQuestion } from "../ui/leaving.js";
import { Action, Notice } from "../ui/notice.js";
import { Fragment, h, useCallback, useLayoutEffect, useRef, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { setDiscount } from "./basket/basket.js";
import { CartLines } from "./basket/cart-lines.js";
import { nameOf } from "./catalogue.js";
import { keepForPickUp, needsApproval, prepare, saveOrder, sell } from "./checkout.js";
import { iconButton } from "./icons.js";
import { focusField } from "./input-guards.js";
import { figure, LastSale, taxFigures } from "./last-sale.js";
import { slipOf } from "./offline/slips.js";
import { OtherShopsDialog, otherLocations } from "./other-shops.js";
import { PaymentStep } from "./payment-step.js";
import { Picks } from "./picks.js";
import { CustomerDialog, DiscountDialog, SellGiftCard } from "./sale-dialogs.js";
import { useScanField } from "./scan/scan-field.js";

/**
 * @import {Till} from "./till.js"
 * @typedef {{name: "customer" | "pickup" | "discount" | "gift-card" | "other-shops", location?: string, line?: import("./basket/basket.js").Line}} OpenDialog
 */

const t = texts("counter");

/** @param {{till: Till}} props */
export function SaleView({ till }) {
  const { cart } = till;
  const { order, customer } = cart.basket;
  const [dialog, setDialog] = useState(/** @type {OpenDialog | null} */ (null));
  useScanField(till, { label: t("scan"), cart });
  const { isPaying } = cart;
  useLayoutEffect(() => {
    document.getElementById("main")?.scrollTo(0, 0);
    if (!isPaying && !dialog) {
      focusField();
    }
  }, [isPaying, dialog]);

  const isUnused = cart.isEmpty && cart.scans.entries.length === 0 && !order && !customer;
  const { lastSale } = till;
  const hasCards = Boolean(lastSale?.slip.cards.length);
  const last = (isUnused || hasCards) && lastSale;
  // The next customer's goods wait behind a slip with a gift card, until the clerk may leave it.
  const goods = cart.basket.lines.reduce((units, line) => units + line.quantity, cart.scans.entries.length);
  const goodsBefore = useRef(0);
  useLayoutEffect(() => {
    if (hasCards && goods > goodsBefore.current) {
      till.showSlip();
    }
    goodsBefore.current = goods;
  }, [goods]);
  useLeaveQuestion(Boolean(lastSale?.isUnprinted), () => till.mayLeaveSlip());
  const onClose = () => setDialog(null);
  return h(
    "div",
    { class: isPaying ? "sale paying" : "sale" },
    isPaying &&
      h(
        "div",
        { class: "payment-side stack" },
        needsApproval(till) && h(Notice, { kind: "warn" }, t("approval_first")),
        h(PaymentStep, {
          key: cart.basket.id,
          till,
          total: cart.total,
          creditOwner: customer?.user_id,
          isBlocked: cart.scans.entries.length > 0 && !cart.isHeld,
          tenders: cart.tenders,
          onTenders: (tenders) => cart.setPaying(true, tenders),
          onPay: (payments, _change, paid) => sell(till, payments, paid),
          onCancel: () => cart.setPaying(false),
        }),
      ),
    h(
      "section",
      { class: "till", "aria-labelledby": "sale-title" },
      h(
        "div",
        { class: "paper", inert: cart.isHeld },
        h(
          "div",
          { id: "slip", class: "slip" },
          last ? h(LastSale, { till, sale: last }) : h(Basket, { till, open: setDialog }),
        ),
      ),
      h(Parked, { till }),
      !cart.isEmpty && !last && h(PayBar, { till }),
    ),
    !isPaying && h(Picks, { till }),
    dialog?.name === "customer" && h(CustomerDialog, { till, onClose }),
    dialog?.name === "pickup" &&
      h(CustomerDialog, {
        till,
        onClose,
        location: dialog.location,
        onReserve: () => keepForPickUp(till, dialog.location).then(onClose),
      }),
    dialog?.name === "other-shops" &&
      h(OtherShopsDialog, { till, onClose, onChoose: (location) => setDialog({ name: "pickup", location }) }),
    dialog?.name === "discount" && h(DiscountDialog, { till, line: dialog.line, onClose }),
    dialog?.name === "gift-card" && h(SellGiftCard, { till, onClose }),
  );
}

/** @param {{till: Till, open: (dialog: OpenDialog) => void}} props */
function Basket({ till, open }) {
  const { cart } = till;
  const { basket } = cart;
  const { order, customer, note, cards } = basket;
  const slip = slipOf(basket, cart.priced, [], till.places);
  const isOpen = !order && !cart.isPaying;
  const mayDiscount = isOpen && till.mayAsk("batch_prices");
  const mayReserve = isOpen && !cart.isEmpty && cards.length === 0 && till.may("place_order");
  const showOtherShops = async () => (await prepare(till, { needsOwnStock: false })) && open({ name: "other-shops" });
  const discountLine = useCallback(
    (/** @type {OpenDialog["line"]} */ line) => open({ name: "discount", line }),
    [open],
  );
  async function discard() {
    const question = {
      title: t(order ? "drop_changes_question" : "empty_question"),
      action: t(order ? "drop_changes" : "empty"),
    };
    if (await confirm({ ...question, isDanger: true })) {
      cart.scans.entries = [];
      till.endSale();
      focusField();
    }
  }
  /** @param {string} label @param {() => unknown} run */
  const link = (label, run) => h(Action, { key: label, class: "bare", run }, label);
  const discounts = basket.discounts.map(({ lineId, percent, reason }, index) => {
    const line = basket.lines.find(({ id }) => id === lineId);
    const label = t("discount_for", {
      reason: [line && nameOf(line.product), percent && `${number(percent)}\u00a0%`, reason].filter(Boolean).join(", "),
    });
    const remove =
      !order && iconButton("close", t("remove", { name: label }), () => cart.set(setDiscount(basket, lineId, null)));
    return figure(label, `-${slip.discounts[index].amount}`, remove);
  });
  return h(
    Fragment,
    null,
    h(
      "div",
      { class: "slip-head" },
      h("h2", { id: "sale-title" }, order ? t("changing", { number: order.number }) : t("basket")),
      (order || !cart.isEmpty) && !cart.isPaying && link(t(order ? "drop_changes" : "empty"), discard),
    ),
    cart.isEmpty && cart.scans.entries.length === 0 && h("p", { class: "soft" }, t("empty_basket")),
    h(CartLines, { till, cart, onDiscount: mayDiscount ? discountLine : undefined }),
    discounts,
    taxFigures(till, slip),
    !order &&
      h(
        "div",
        { class: "options" },
        link([customer?.name, note].filter(Boolean).join(" · ") || t("customer"), () => open({ name: "customer" })),
        mayDiscount && basket.lines.length > 0 && link(t("discount"), () => open({ name: "discount" })),
        isOpen &&
          till.isOnline &&
          till.may("issue_gift_card") &&
          link(t("sell_gift_card"), () => open({ name: "gift-card" })),
        isOpen && !cart.isEmpty && link(t("park"), () => till.park().then(() => focusField())),
        mayReserve && link(t("keep_for_pickup"), async () => (await prepare(till)) && open({ name: "pickup" })),
        mayReserve && till.isOnline && otherLocations(till).length > 0 && link(t("other_shops"), showOtherShops),
      ),
  );
}

/** @param {{till: Till}} props */
function Parked({ till }) {
  if (till.parked.length === 0 || till.cart.isPaying) {
    return null;
  }
  const buttons = till.parked.map(({ id, at, basket, total }) => {
    const about = basket.customer?.name ?? basket.lines[0]?.product.name ?? t("GIFT_CARD");
    const run = () => till.resume(id).then(() => focusField());
    return h(Action, { key: id, class: "quiet", run }, t("resume", { time: time(at), about, total: money(total) }));
  });
  return h("div", { class: "parked buttons" }, buttons);
}

/** @param {{till: Till}} props */
function PayBar({ till }) {
  const { cart } = till;
  const { lines, cards, order } = cart.basket;
  const count = lines.reduce((units, line) => units + (line.product.unit ? 1 : line.quantity), cards.length);
  async function goOn() {
    if (!order && !till.code && till.choices.length > 0) {
      till.say(t("choose_till"), "bad");
    } else if (await prepare(till)) {
      till.say("");
      await (order ? cart.hold(() => saveOrder(till, order)) : cart.setPaying(true));
    }
  }
  const action = { id: "pay", class: "large", run: goOn };
  return h(
    "div",
    { class: "pay" },
    h(
      "p",
      { class: "sum" },
      h("span", { class: "soft" }, t("articles", { count })),
      h("strong", { id: "sum", class: "number" }, money(cart.total)),
    ),
    !cart.isPaying && h(Action, action, t(order ? "save_order" : "pay")),
  );
}
