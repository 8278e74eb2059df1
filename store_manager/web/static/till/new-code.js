// Gives a gift card a new code, and shows the code until the customer has it.

import { printDocument } from "../shared/equipment/printer.js";
import { call } from "../ui/api.js";
import { confirm, Dialog } from "../ui/dialog.js";
import { money } from "../ui/formats.js";
import { Action } from "../ui/notice.js";
import { h, useLayoutEffect, useRef, useState } from "../ui/preact.js";
import { shop } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { awaitStep } from "./offline/sent-steps.js";

/** @typedef {{code: string, onDone: () => void}} Shown */

const t = texts("counter");

/** Ask before a code that is not printed leaves the screen. */
export const confirmLeavingCard = () =>
  confirm({
    title: t("unprinted_question"),
    text: t("unprinted_text"),
    cancel: t("back_to_slip"),
    action: t("leave_unprinted"),
    isDanger: true,
  });

/** @type {(shown: Shown | null) => void} */
let show = () => {};

/**
 * Replace a card's code, which needs a manager or an approval. Return the new code once the customer has it.
 * @param {string} card_id @param {string} summary What the manager approves.
 * @returns {Promise<string>}
 */
export async function replaceCode(card_id, summary) {
  const request = call("POST", "/gift-cards/{card_id}/code", { path: { card_id }, summary: [summary] });
  const evidence = /** @type {const} */ ({ kind: "card", cardId: card_id, operation: "NEW_CODE" });
  const { code } = await awaitStep(card_id, request, { label: t("replace_code"), evidence });
  await new Promise((resolve) => show({ code, onDone: () => resolve(undefined) }));
  show(null);
  return code;
}

/**
 * Return the code with which a card can pay or be loaded. An imported code that is easy to guess is replaced first.
 * @param {import("../ui/api.js").Schema<"GiftCard">} card @param {string} code
 */
export const usableCodeOf = async (card, code) =>
  card.needs_new_code ? replaceCode(card.card_id, t("short_code", { code, balance: money(card.balance) })) : code;

/** The place of the dialog. The shell draws it. */
export function NewCode() {
  const [shown, setShown] = useState(/** @type {Shown | null} */ (null));
  show = setShown;
  return shown && h(NewCodeDialog, { ...shown, key: shown.code });
}

/** @param {Shown} props */
function NewCodeDialog({ code, onDone }) {
  const [isPrinted, setPrinted] = useState(false);
  useLayoutEffect(() => {
    const warn = (/** @type {Event} */ event) => isPrinted || event.preventDefault();
    addEventListener("beforeunload", warn);
    return () => removeEventListener("beforeunload", warn);
  }, [isPrinted]);
  const sheet = useRef(/** @type {HTMLElement | null} */ (null));
  async function printCode() {
    await printDocument(() => /** @type {HTMLElement} */ (sheet.current));
    setPrinted(true);
  }
  const onClose = async () => (isPrinted || (await confirmLeavingCard())) && onDone();
  return h(
    Dialog,
    { title: t("new_code"), onClose },
    h(
      "div",
      { ref: sheet, class: "new-code" },
      h("p", { class: "printed" }, shop()?.name),
      h("p", null, t("GIFT_CARD"), " ", h("strong", { class: "code" }, code)),
    ),
    h("p", { class: "soft" }, t("new_code_text")),
    h(
      "div",
      { class: "buttons" },
      h(Action, { class: isPrinted ? "quiet" : "", run: printCode }, t("print_gift_card")),
      h("button", { type: "button", class: isPrinted ? "" : "quiet", onClick: onClose }, t("done")),
    ),
  );
}
