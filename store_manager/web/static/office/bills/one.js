// One bill or credit note: how it compares with its deliveries, its payment, and its history.

import { call, callOnce, Refused } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { date, dateTime, money, today } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { isChain, locationName } from "../../ui/locations.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { AskOne } from "../consignments/parts.js";
import { columns, DialogButton, factList, loadedRecord, RecordPage } from "../record.js";
import { Entry, entryList, Section } from "../section.js";
import { DeliveryChoice } from "./choice.js";
import { DeliveryList } from "./deliveries.js";
import { differenceFinding } from "./form.js";
import { billName, mark, mayBill, stateOf } from "./parts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Bill">} Bill */

const t = texts("bills");

const BILL = "/suppliers/{supplier_id}/bills/{bill_id}";
const PAYMENT = "/suppliers/{supplier_id}/bills/{bill_id}/payment";

/** @param {{ supplierId: string, billId: string }} props */
export function OneBill({ supplierId, billId }) {
  const path = { supplier_id: supplierId, bill_id: billId };
  const load = useLoad(() => call("GET", BILL, { path }), []);
  const supplier = useLoad(
    () => call("GET", "/suppliers/{supplier_id}", { path: { supplier_id: supplierId } }),
    [],
  ).data;
  const back = [href("suppliers", supplierId), supplier?.name ?? texts("suppliers")("title")];

  /** Make a step, and show the bill as it is then, also if a colleague came first. @param {Promise<unknown>} step */
  async function make(step) {
    try {
      await step;
    } catch (error) {
      const isOvertaken = error instanceof Refused && error.code === "VERSION_STALE";
      throw isOvertaken ? new Mistake(texts("consignments")("overtaken")) : error;
    } finally {
      await load.reload();
    }
  }

  /** @param {Bill} bill */
  function show(bill) {
    const { kind, status, version } = bill;
    /** @param {"void" | "unpay"} name */
    async function takeBack(name) {
      if (await confirm({ title: t(`${name}_question`), text: t(`${name}_text`), action: t(name), isDanger: true })) {
        await make(
          name === "void" ? call("DELETE", BILL, { path, version }) : call("DELETE", PAYMENT, { path, version }),
        );
      }
    }
    /** @param {Schema<"BillChange">} body */
    const save = (body) => make(call("PATCH", BILL, { path, version, body }));
    const paying = h(AskOne, {
      title: t(`pay_${kind}`),
      class: "",
      field: { name: "paid_on", label: t(`paid_on_${kind}`), kind: "date", required: true },
      value: today(),
      save: (paid_on) => make(callOnce("POST", PAYMENT, { path, version, body: { paid_on } })),
    });
    const editing = h(DialogButton, {
      label: texts("ui")("edit"),
      dialog: (onClose) => h(Changes, { bill, save, onClose }),
    });
    return h(
      RecordPage,
      {
        back,
        title: billName(bill),
        marks: mark(stateOf(bill)),
        note: supplier?.name,
        actions: [
          status === "OPEN" && mayBill("pay_bill") && paying,
          status !== "VOID" && mayBill("change_bill") && editing,
        ],
        menu: [
          status === "PAID" && mayBill("unpay_bill") && h(Action, { run: () => takeBack("unpay") }, t("unpay")),
          status === "OPEN" &&
            mayBill("void_bill") &&
            h(Action, { run: () => takeBack("void"), class: "danger" }, t("void")),
        ],
        figures: figuresOf(bill),
      },
      columns(matches(bill, load.reload), [facts(bill), history(bill)]),
    );
  }

  return loadedRecord(load, back, show);
}

/** @param {Bill} bill */
const figuresOf = ({ kind, total, tax, net, due_on, paid_on }) => [
  {
    label: t("total"),
    value: money(String(total)),
    note: Number(tax) > 0 && t("with_tax", { amount: money(String(tax)) }),
  },
  { label: t("before_tax"), value: money(String(net)) },
  paid_on
    ? { label: t(`paid_on_${kind}`), value: date(paid_on) }
    : kind === "BILL" && { label: t("due_on"), value: date(String(due_on)) },
];

/** @param {Bill} bill @param {() => unknown} onCorrected */
function matches({ supplier_id, kind, status, deliveries, difference }, onCorrected) {
  const title = t(`matches_${kind}`);
  const isShown = difference !== null && status !== "VOID" && (kind === "BILL" || Number(difference) > 0);
  return h(
    Section,
    { title },
    isShown && differenceFinding(kind, String(difference)),
    isShown && kind === "BILL" && Number(difference) !== 0 && h("p", { class: "soft" }, t("difference_text")),
    h(DeliveryList, {
      supplierId: String(supplier_id),
      rows: deliveries,
      label: title,
      empty: t(`unmatched_${kind}`),
      onCorrected,
    }),
  );
}

/** @param {Bill} bill */
const facts = ({ dated_on, location, note }) =>
  h(
    Section,
    { title: texts("records")("details") },
    factList([
      [t("dated_on"), date(dated_on)],
      [texts("ui")("location"), isChain() && locationName(String(location))],
      [texts("consignments")("note"), note],
    ]),
  );

/** @param {Bill} bill */
function history({ entries }) {
  const shown = entries.map(({ action, booked_on, made_at, made_by }) =>
    h(Entry, {
      name: t(`step_${action}`),
      note: [
        h("div", null, [dateTime(made_at), signedBy(made_by)].filter(Boolean).join(", ")),
        h("div", null, t("booked_on", { day: date(booked_on) })),
      ],
    }),
  );
  return h(Section, { title: texts("consignments")("history"), class: "timeline" }, entryList(shown.reverse()));
}

/** @param {{ bill: Bill, save: (body: Schema<"BillChange">) => Promise<void>, onClose: () => void }} props */
function Changes({ bill, save, onClose }) {
  const form = useForm({ due_on: bill.due_on, note: bill.note });
  const [first] = useState(bill.deliveries);
  const [chosen, setChosen] = useState(first);
  const kind = String(bill.kind);
  /** @param {Record<string, any>} values */
  async function onSubmit({ due_on, note, is_final }) {
    const matched = (chosen !== first || is_final) && { deliveries: chosen.map((one) => one.delivery_id), is_final };
    await save({ due_on, note, ...matched });
    onClose();
  }
  return h(
    Dialog,
    { title: billName(bill), onClose },
    h(
      Form,
      { form, submit: texts("ui")("save"), onSubmit, onCancel: onClose },
      kind === "BILL" && h(Field, { name: "due_on", label: t("due_on"), kind: "date", required: true }),
      h(Field, { name: "note", label: t("note_optional"), maxLength: 500 }),
      h("h3", null, t(`matches_${kind}`)),
      h(DeliveryChoice, { supplierId: String(bill.supplier_id), kind, first, chosen, onChange: setChosen }),
      kind === "CREDIT_NOTE" && h(Field, { name: "is_final", label: t("is_final"), kind: "checkbox" }),
    ),
  );
}
