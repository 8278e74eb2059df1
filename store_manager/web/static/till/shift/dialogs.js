// The dialogs that record cash and close a shift.

import { MAX_MINOR_UNITS } from "../../shared/closing-correction.js";
import { openDrawer } from "../../shared/equipment/drawer.js";
import { decimalOf, unitsOf } from "../../shared/orders/labels.js";
import { describeDifference } from "../../shared/shift-report.js";
import { call, callOnce, Refused, versionOf } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { money } from "../../ui/formats.js";
import { Notice, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { isMoney } from "../basket/tenders.js";
import { awaitStep } from "../offline/sent-steps.js";
import { listTenders } from "../payment-step.js";

/** @import { Values } from "../../ui/form.js" */
/** @import { Shift } from "../../shared/shift-report.js" */

const t = texts("shift");

/** @type {Record<string, string[] | undefined>} */
const USUAL_REASONS = { IN: ["change", "from_safe"], OUT: ["bank", "expense", "to_safe"] };
const FIGURES = /** @type {const} */ ({ FLOAT: "float_added", IN: "cash_in", OUT: "cash_out" });

/**
 * Await a request that changes these fields of a shift, which is as the page shows it.
 * @param {Shift} shown @param {(keyof Shift)[]} fields @param {string} label @param {Promise<unknown>} request
 */
export function awaitShiftStep(shown, fields, label, request) {
  const { till, shift } = shown;
  const state = JSON.stringify(shown, fields);
  return awaitStep(fields.join(), request, { label, evidence: { kind: "shift", till, shift, fields, state } });
}

/** @param {{ kind: "FLOAT" | "IN" | "OUT", shift: Shift, onClose: () => unknown }} props */
export function CashDialog({ kind, shift: shown, onClose }) {
  const { till, shift } = shown;
  const form = useForm({ amount: "", note: "" });
  /** @param {Values} values */
  async function onSubmit({ amount, note }) {
    const label = `${t(`record_${kind}`)} · ${money(amount)}`;
    const request = callOnce("POST", "/tills/{till}/shifts/{shift}/cash-movements", {
      path: { till, shift },
      body: { kind, amount, note },
    });
    await awaitShiftStep(shown, [FIGURES[kind]], label, request).catch((error) => {
      const isTooMuch = error instanceof Refused && error.code === "INSUFFICIENT_BALANCE";
      throw isTooMuch ? new Mistake(t("too_much_out")) : error;
    });
    openDrawer();
    notify(t("recorded", { what: t(`movement_${kind}`), amount: money(amount) }));
    await onClose();
  }
  return h(
    Dialog,
    { title: t(`record_${kind}`), onClose },
    h(
      Form,
      { form, submit: t("record"), onSubmit, onCancel: onClose, keypad: "decimal" },
      h(Field, {
        name: "amount",
        label: t("amount"),
        hint: t(`hint_${kind}`),
        kind: "money",
        required: true,
        min: decimalOf(1n),
        max: decimalOf(MAX_MINOR_UNITS),
      }),
      h(Field, {
        name: "note",
        label: t(kind === "FLOAT" ? "remark" : "reason"),
        required: kind !== "FLOAT",
        maxLength: 200,
        suggestions: USUAL_REASONS[kind]?.map((name) => t(`reason_${name}`)),
      }),
    ),
  );
}

/**
 * Money of a half-paid sale is in the drawer but in no shift. It would count as a surplus here, and again in the next one.
 * @param {{ till: import("../till.js").Till, shift: Shift, onClose: () => unknown, onClosed: () => void }} props
 */
export function ClosingDialog({ till, shift: first, onClose, onClosed }) {
  const { waitingSales } = till;
  const unbooked = till.partPayments.open.flatMap(({ tenders }) => tenders.filter(isMoney));
  const halfPaid = unbooked.length > 0 && t("half_paid", { payments: listTenders(unbooked, till.places) });
  const [shift, setShift] = useState(first);
  const form = useForm({ counted: "", left_in_drawer: "", note: "" });
  const path = { till: shift.till, shift: shift.shift };

  /** @param {Values} values */
  async function onSubmit({ counted, left_in_drawer, note }) {
    if (halfPaid) {
      throw new Mistake(t("finish_first"));
    }
    const left = left_in_drawer ?? counted;
    if (unitsOf(left) > unitsOf(counted)) {
      return form.fail("left_in_drawer", t("left_too_much"));
    }
    const difference = describeDifference(decimalOf(unitsOf(counted) - unitsOf(shift.expected)));
    const text = t("close_text", {
      counted: money(counted),
      expected: money(shift.expected),
      difference,
      left: money(left),
    });
    if (!(await confirm({ title: t("close_title", { shift: shift.shift }), text, action: t("close_now") }))) {
      return;
    }
    try {
      const body = { counted, left_in_drawer: left, note };
      const request = call("POST", "/tills/{till}/shifts/{shift}/closing", { path, version: versionOf(shift), body });
      await awaitShiftStep(shift, ["closed_at"], t("close"), request);
    } catch (error) {
      if (error instanceof Refused && error.code === "VERSION_STALE") {
        setShift(await call("GET", "/tills/{till}/shifts/{shift}", { path }));
        throw new Mistake(t("changed_during_count"));
      }
      throw error;
    }
    onClosed();
  }

  return h(
    Dialog,
    { title: t("close"), onClose },
    h(
      Form,
      { form, submit: t("compare"), onSubmit, onCancel: onClose, keypad: "decimal" },
      halfPaid && h(Notice, { kind: "warn" }, halfPaid),
      waitingSales > 0 && h(Notice, { kind: "warn" }, t("sales_wait", { count: waitingSales })),
      h(Field, {
        name: "counted",
        label: t("counted_field"),
        hint: t("counted_hint"),
        kind: "money",
        required: true,
        max: decimalOf(MAX_MINOR_UNITS),
      }),
      h(Field, { name: "left_in_drawer", label: t("left_field"), hint: t("left_hint"), kind: "money" }),
      h(Field, { name: "note", label: t("remark"), maxLength: 500 }),
    ),
  );
}
