// Changes a product. Only the changed fields are sent, so a colleague's change of other fields stays.

import { call, Refused, versionOf } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Form, useForm } from "../../ui/form.js";
import { useLeaveQuestion } from "../../ui/leaving.js";
import { notify } from "../../ui/notice.js";
import { h, useRef } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { fitTogether, ProductFields } from "./fields.js";
import { changedNames, findConflicts, toBody, toForm, toMaps } from "./values.js";

/** @import { Values } from "../../ui/form.js" */
/** @import { Product } from "../goods/catalogue.js" */

const t = texts("products");
const MAX_ATTEMPTS = 3;
const GROUPING = ["category", "brand", "tags"];

/** @param {{ product: Product, onSaved: () => void }} props */
export function EditForm({ product, onSaved }) {
  /** The version that the person has seen. */
  const seen = useRef(product);
  const form = useForm(toForm(product));
  useLeaveQuestion(changedNames(toForm(seen.current), form.values).length > 0);
  const path = { product_id: product.product_id };

  /** @param {Values} values */
  async function onSubmit(values) {
    if (!fitTogether(form, values)) {
      return;
    }
    const names = changedNames(toForm(seen.current), form.values);
    const moves = Object.entries(toBody(values, product)).filter(
      ([name]) => GROUPING.includes(name) && names.includes(name),
    );
    if (moves.length > 0 && !(await confirmMove(seen.current.sku, Object.fromEntries(moves)))) {
      return;
    }
    const saved = names.length ? await save(names, values) : seen.current;
    if (saved) {
      seen.current = saved;
      form.set(toForm(saved));
      notify(t(names.length ? "saved" : "unchanged"));
      onSaved();
    }
  }

  /** Return the saved product, or null if the person has to decide about a colleague's change. @param {string[]} names @param {Values} values */
  async function save(names, values) {
    const changes = Object.fromEntries(
      Object.entries(toBody(values, product)).filter(([name]) => names.includes(name)),
    );
    const bodyFor = (/** @type {Product} */ present) => ({ ...changes, ...toMaps(names, values, present) });
    const base = toForm(seen.current);
    const mine = toForm({ ...seen.current, ...bodyFor(seen.current) });
    for (let present = seen.current, attempt = 1; ; attempt++) {
      try {
        return await call("PATCH", "/products/{product_id}", {
          path,
          body: bodyFor(present),
          version: versionOf(present),
        });
      } catch (error) {
        if (!(error instanceof Refused && error.code === "VERSION_STALE") || attempt === MAX_ATTEMPTS) {
          throw error;
        }
      }
      present = await call("GET", "/products/{product_id}", { path });
      const theirs = toForm(present);
      const conflicts = findConflicts(base, mine, theirs);
      if (conflicts.length > 0) {
        seen.current = present;
        form.set({ ...theirs, ...Object.fromEntries(names.map((name) => [name, form.values[name]])) });
        for (const name of conflicts) {
          form.fail(
            name,
            t("conflict", { who: signedBy(present.updated_by) || t("somebody"), value: theirs[name] || t("nothing") }),
          );
        }
        return null;
      }
    }
  }

  const fields = h(ProductFields, { values: form.values, measured: product, isNew: false });
  return h("div", { class: "long-form" }, h(Form, { form, submit: texts("ui")("save"), onSubmit }, fields));
}

/** Ask before a product leaves a promotion with its category, its brand or a tag. @param {string} sku @param {Values} changes */
async function confirmMove(sku, changes) {
  const request = { query: { preview: true }, body: { lines: [{ sku, ...changes }] } };
  const preview = may("batch_products") ? await call("POST", "/batches/products", request) : null;
  const lost = preview?.lines[0].lost_promotions ?? [];
  const text = lost.map((name) => t("promotion_lost", { name })).join(" ");
  return !text || confirm({ title: t("leave_question"), text, action: t("leave") });
}
