// Enters a supplier's bill or credit note, and compares it with the chosen deliveries while it is typed.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { call, callOnce, Refused } from "../../ui/api.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { money, parseMoney, today } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { isChain, locationOptions } from "../../ui/locations.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { COST_PLACES } from "../goods/units.js";
import { columns } from "../record.js";
import { Finding, Section } from "../section.js";
import { DeliveryChoice } from "./choice.js";
import { readDelivered } from "./deliveries.js";
import { billUrl, isUnmatched } from "./parts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Delivery } from "./parts.js" */
/** @typedef {"BILL" | "CREDIT_NOTE"} Kind */

const t = texts("bills");

export const USUAL_PAYMENT_DAYS = 30;

/** @param {{ supplierId: string, query: URLSearchParams }} props */
export function NewBill({ supplierId, query }) {
  const kind = query.get("kind") === "CREDIT_NOTE" ? "CREDIT_NOTE" : "BILL";
  const delivery_id = query.get("delivery");
  const load = useLoad(
    () =>
      Promise.all([
        call("GET", "/suppliers/{supplier_id}", { path: { supplier_id: supplierId } }),
        delivery_id ? readDelivered(supplierId, { delivery_id }) : [],
      ]),
    [],
  );
  const back = [href("suppliers", supplierId), load.data?.[0].name ?? texts("suppliers")("title")];
  return h(
    "div",
    { class: "record stack" },
    h(Heading, { title: t(`new_${kind}`), back }),
    loaded(load, ([supplier, first]) => h(BillForm, { supplier, kind, first: first.filter(isUnmatched) })),
  );
}

/** @param {{ supplier: Schema<"Supplier">, kind: Kind, first: Delivery[] }} props */
function BillForm({ supplier, kind, first }) {
  const supplierId = String(supplier.supplier_id);
  const form = useForm({ dated_on: today() });
  const [chosen, setChosen] = useState(first);
  const isBill = kind === "BILL";
  const { matched, difference } = compare(kind, chosen, form.values);

  /** @param {Record<string, any>} values */
  async function onSubmit(values) {
    const asked = Object.entries(values).filter(([name, value]) => form.fields.has(name) && value !== null);
    const deliveries = chosen.map((one) => one.delivery_id);
    const body = /** @type {Schema<"BillNew">} */ ({ ...Object.fromEntries(asked), kind, deliveries });
    try {
      const path = { supplier_id: supplierId };
      location.replace(billUrl(await callOnce("POST", "/suppliers/{supplier_id}/bills", { path, body })));
    } catch (error) {
      if (!(error instanceof Refused && error.code === "BILL_EXISTS")) {
        throw error;
      }
      form.fail("number", texts("errors")(error.code));
    }
  }

  const days = supplier.payment_days ?? USUAL_PAYMENT_DAYS;
  const fields = h(
    Section,
    { title: texts("records")("details") },
    h(Field, { name: "number", label: t("number"), required: true, maxLength: 60, autofocus: true }),
    h(
      "div",
      { class: "columns" },
      h(Field, { name: "dated_on", label: t("dated_on"), kind: "date", required: true }),
      isBill && h(Field, { name: "due_on", label: t("due_on"), kind: "date", hint: t("due_hint", { count: days }) }),
    ),
    h(
      "div",
      { class: "columns" },
      h(Field, { name: "total", label: t("total"), kind: "money", required: true }),
      h(Field, { name: "tax", label: t("tax"), kind: "money", hint: t("tax_hint") }),
    ),
    isChain() &&
      chosen.length === 0 &&
      h(Field, {
        name: "location",
        label: texts("ui")("location"),
        kind: "select",
        required: true,
        options: [["", texts("purchases")("choose")], ...locationOptions()],
      }),
    h(Field, { name: "note", label: t("note_optional"), maxLength: 500 }),
  );
  const isPartial = !isBill && Number(difference) < 0;
  const choice = h(
    Section,
    { title: t(`matches_${kind}`), note: t(`matches_${kind}_text`) },
    h(DeliveryChoice, { supplierId, kind, first, chosen, onChange: setChosen }),
    chosen.length > 0 &&
      h("p", { class: "lines-sum delivered-sum" }, t("before_tax"), " ", h("strong", null, money(matched))),
    difference !== null && differenceFinding(kind, difference),
    isPartial && h(Field, { name: "is_final", label: t("is_final"), kind: "checkbox" }),
  );
  return h(
    "div",
    { class: "long-form" },
    h(
      Form,
      { form, submit: texts("ui")("save"), onSubmit, onCancel: () => go("suppliers", supplierId) },
      columns(fields, choice, "neither"),
    ),
  );
}

/**
 * Return what the chosen deliveries come to, and by how much the typed amount without tax exceeds that.
 * @param {Kind} kind @param {Delivery[]} chosen @param {Record<string, any>} typed
 */
function compare(kind, chosen, { total = "", tax = "" }) {
  const units = (/** @type {string | null} */ amount) => toUnits(amount ?? "0", COST_PLACES);
  const charged = chosen.reduce(
    (sum, one) => sum + (one.kind === "RETURN" ? -units(one.expected_credit) : units(one.value)),
    0n,
  );
  const matched = kind === "BILL" ? charged : -charged;
  const [gross, taxes] = [parseMoney(total), parseMoney(tax.trim() || "0")];
  const isKnown = chosen.length > 0 && gross !== null && taxes !== null;
  return {
    matched: toDecimal(matched, COST_PLACES),
    difference: isKnown ? toDecimal(units(gross) - units(taxes) - matched, COST_PLACES) : null,
  };
}

/** Say how a bill compares with its deliveries. @param {string | null} kind @param {string} difference */
export function differenceFinding(kind, difference) {
  const side = Number(difference) > 0 ? "more" : Number(difference) < 0 ? "less" : "same";
  const amount = money(difference.replace("-", ""));
  return h(Finding, { kind: side === "same" ? "good" : "warn" }, t(`${side}_${kind}`, { amount }));
}
