// Corrects the count of a closed shift.

import { call, Refused } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { Mistake } from "../ui/errors.js";
import { Field, Form, useForm } from "../ui/form.js";
import { decimalInput, money } from "../ui/formats.js";
import { notify } from "../ui/notice.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { decimalOf, unitsOf } from "./orders/labels.js";

const t = texts("shift");

/** It keeps a scanned barcode from being taken for an amount. */
export const MAX_MINOR_UNITS = 999_999_999n;

/** @typedef {import("../ui/api.js").Schema<"Shift">} Shift */
/** @typedef {(shift: Shift, fields: (keyof Shift)[], label: string, request: Promise<unknown>) => Promise<unknown>} AwaitStep */

/** With `awaitStep`, the till notes the request. @param {{ shift: Shift, awaitStep?: AwaitStep, onCorrected: () => unknown, onClose: () => void }} props */
export function ClosingCorrection({ shift, awaitStep, onCorrected, onClose }) {
  const leftBefore = shift.left_in_drawer === shift.counted ? "" : decimalInput(shift.left_in_drawer);
  const form = useForm({ counted: "", left_in_drawer: leftBefore, note: t("reason_typo") });

  /** @param {import("../ui/form.js").Values} values */
  async function onSubmit({ counted, left_in_drawer, note }) {
    const left = left_in_drawer ?? counted;
    if (unitsOf(left) > unitsOf(counted)) {
      return form.fail("left_in_drawer", t("left_too_much"));
    }
    const request = call("PATCH", "/tills/{till}/shifts/{shift}/closing", {
      path: { till: shift.till, shift: shift.shift },
      body: { counted, left_in_drawer: left, note },
    });
    await (awaitStep?.(shift, ["counted", "left_in_drawer"], t("correct"), request) ?? request).catch((error) => {
      throw error instanceof Refused && error.code === "CONFLICT" ? new Mistake(t("too_old")) : error;
    });
    await onCorrected();
    notify(t("corrected"));
    onClose();
  }

  const hint = t("correct_hint", { amount: money(shift.counted ?? 0) });
  const max = decimalOf(MAX_MINOR_UNITS);
  return h(
    Dialog,
    { title: t("correct"), onClose },
    h(
      Form,
      { form, submit: texts("ui")("save"), onSubmit, onCancel: onClose, keypad: "decimal" },
      h(Field, { name: "counted", label: t("counted_field"), hint, kind: "money", required: true, max }),
      h(Field, { name: "left_in_drawer", label: t("left_in_drawer"), placeholder: t("left_all"), kind: "money" }),
      h(Field, { name: "note", label: t("reason"), required: true, maxLength: 200 }),
    ),
  );
}
