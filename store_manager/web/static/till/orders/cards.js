// The gift cards that an order has loaded, or that its refunds have got. A manager can replace the code of a lost one, or void it.

import { callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { money } from "../../ui/formats.js";
import { Action } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { replaceCode } from "../new-code.js";
import { awaitStep } from "../offline/sent-steps.js";

const t = texts("counter");

/** @param {{ till: import("../till.js").Till, order: import("../../shared/orders/refunds.js").Order }} props */
export function OrderCards({ till, order }) {
  const mayReplace = till.mayAsk("replace_gift_card_code");
  const mayVoid = till.mayAsk("void_gift_card");

  /** @param {string} card_id @param {string} name */
  function drawCard(card_id, name) {
    async function replace() {
      if (await confirm({ title: t("replace_question"), text: t("replace_text"), action: t("replace_code") })) {
        await replaceCode(card_id, name);
      }
    }
    async function voidCard() {
      const question = {
        title: t("void_question"),
        text: t("void_text"),
        cancel: t("keep_card"),
        action: t("void_card"),
      };
      if (await confirm({ ...question, isDanger: true })) {
        const request = callOnce("POST", "/gift-cards/{card_id}/voids", {
          path: { card_id },
          body: {},
          summary: [name],
        });
        await awaitStep(card_id, request, {
          label: t("void_card"),
          order: { order_id: order.order_id, number: order.number },
          evidence: { kind: "card", cardId: card_id, operation: "VOID" },
        });
        till.say(t("voided"));
      }
    }
    return h(
      "div",
      { class: "card" },
      h("h3", null, name),
      h(
        "div",
        { class: "card-actions" },
        mayReplace && h(Action, { class: "quiet", run: replace }, t("replace_code")),
        mayVoid && h(Action, { class: "quiet", run: voidCard }, t("void_card")),
      ),
    );
  }

  const lines = order.status === "FULFILLED" && (mayReplace || mayVoid) ? order.lines : [];
  const refunds = mayReplace || mayVoid ? order.entries : [];
  const newCards = new Map(refunds.map((one) => [one.new_card_id, `${t("GIFT_CARD")} ${one.reference}`]));
  return [
    ...lines.map(({ card_id, name, total }) => card_id && drawCard(card_id, `${name} · ${money(total)}`)),
    ...[...newCards].map(([card_id, name]) => card_id && drawCard(card_id, name)),
  ];
}
