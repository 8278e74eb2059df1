// Creates or changes a supplier. Only the changed fields are sent, so a colleague's change of other fields stays.

import { call, callOnce, Refused } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Supplier">} Supplier */

const t = texts("suppliers");

const BLANK = { name: "", contact: "", email: "", phone: "", address: "", note: "", payment_days: "" };
const USUAL_DAYS = { lead_days: 7, safety_days: 7, cover_days: 30 };

/** Return all suppliers that the shop buys from, or else the archived ones, by name. */
export async function listSuppliers(retired = false) {
  /** @type {Supplier[]} */
  const suppliers = [];
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"SupplierPage">} */
    const page = await call("GET", "/suppliers", { query: { retired, cursor, limit: 100 } });
    suppliers.push(...page.suppliers);
    cursor = page.next;
  } while (cursor);
  return suppliers;
}

/** Return the id of the supplier that a product names, and add it to the suppliers if it is new. @param {string} name */
export async function findOrAddSupplier(name) {
  try {
    return (await callOnce("POST", "/suppliers", { body: { name } })).supplier_id;
  } catch (error) {
    if (error instanceof Refused && error.code === "SUPPLIER_EXISTS") {
      return String(error.problem.supplier_id);
    }
    throw error;
  }
}

/** @param {{ supplier?: Supplier, onSaved: (saved: Supplier) => unknown, onClose: () => void }} props */
export function SupplierForm({ supplier, onSaved, onClose }) {
  /** @type {Record<string, unknown>} */
  const stored = supplier ?? {};
  const form = useForm({ ...BLANK, ...USUAL_DAYS, ...supplier });

  /** @param {Record<string, any>} values */
  async function onSubmit(values) {
    const changed = Object.keys({ ...BLANK, ...USUAL_DAYS }).filter((one) => values[one] !== (stored[one] ?? null));
    const body = /** @type {Schema<"SupplierNew">} */ (Object.fromEntries(changed.map((one) => [one, values[one]])));
    if (changed.length === 0) {
      return onClose();
    }
    try {
      const saved = supplier
        ? await call("PATCH", "/suppliers/{supplier_id}", { path: { supplier_id: supplier.supplier_id }, body })
        : await callOnce("POST", "/suppliers", { body });
      notify(t("saved", { name: saved.name }));
      await onSaved(saved);
      onClose();
    } catch (error) {
      if (!(error instanceof Refused && error.code === "SUPPLIER_EXISTS")) {
        throw error;
      }
      form.fail("name", t("exists"));
    }
  }

  /** @param {string} one @param {Record<string, unknown>} more */
  const field = (one, more) => h(Field, { name: one, label: t(one), ...more });
  return h(
    Dialog,
    { title: supplier ? supplier.name : t("new"), onClose },
    h(
      Form,
      { form, submit: texts("ui")("save"), onSubmit, onCancel: onClose },
      field("name", { required: true, maxLength: 200 }),
      h(
        "div",
        { class: "columns" },
        field("contact", { maxLength: 200 }),
        field("phone", { kind: "tel", maxLength: 40 }),
      ),
      field("email", { kind: "email", maxLength: 254 }),
      field("address", { kind: "textarea", rows: 2, maxLength: 500 }),
      h(
        "div",
        { class: "columns" },
        Object.keys(USUAL_DAYS).map((one) =>
          field(one, { kind: "whole", required: true, max: 365, hint: t(`${one}_hint`) }),
        ),
      ),
      field("payment_days", { kind: "whole", max: 365, hint: t("payment_days_hint") }),
      field("note", { kind: "textarea", rows: 2, maxLength: 4000 }),
    ),
  );
}
