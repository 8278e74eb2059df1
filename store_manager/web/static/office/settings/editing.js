// Saves one part of the shop's settings, without undoing what a colleague has saved meanwhile.

import { call, Refused } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Form } from "../../ui/form.js";
import { Action, notify } from "../../ui/notice.js";
import { h, useRef } from "../../ui/preact.js";
import { loadShop } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { FormState, Values } from "../../ui/form.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @typedef {Schema<"Shop">} Shop */
/** @typedef {{ shop: Shop, onClose: () => void }} EditorProps */
/**
 * @typedef {object} Edit
 * @property {(shop: Shop) => Schema<"ShopChange">} apply The changes to make to these settings.
 * @property {(shop: Shop) => string} describe What the edit overwrites. If a colleague has changed that, it asks first.
 * @property {string} [refusal] What to say if the server finds the changes invalid.
 */

const t = texts("settings");
const ui = texts("ui");

/**
 * A dialog for one part of the settings. `edit` returns null after it has marked a field.
 * @param {EditorProps & { title: string, form: FormState, edit: (values: Values) => Edit | null, removal?: Edit & { text: string }, children?: ComponentChildren }} props
 */
export function Editor({ title, shop, form, edit, removal, onClose, children }) {
  const seen = useRef(shop);
  /** @param {Edit} change @returns {Promise<void>} */
  async function save(change) {
    const body = change.apply(seen.current);
    try {
      if (Object.keys(body).length > 0) {
        await call("PATCH", "/shop", { body, version: seen.current.version });
      }
    } catch (error) {
      if (change.refusal && error instanceof Refused && error.code === "REQUEST_INVALID") {
        throw new Mistake(change.refusal);
      }
      if (!(error instanceof Refused && error.code === "VERSION_STALE")) {
        throw error;
      }
      const before = change.describe(seen.current);
      seen.current = await call("GET", "/shop");
      const theirs = change.describe(seen.current);
      if (theirs !== before) {
        throw new Mistake(
          t("conflict", { name: signedBy(seen.current.updated_by) || t("somebody"), theirs: theirs || t("none") }),
        );
      }
      return save(change);
    }
    await loadShop();
    notify(t("saved"));
    onClose();
  }
  /** @param {Values} values */
  function onSubmit(values) {
    const change = edit(values);
    return change && save(change);
  }
  async function remove() {
    const question = { title: t("remove_what", { name: title }), text: removal?.text, action: t("remove") };
    if (removal && (await confirm({ ...question, isDanger: true }))) {
      await save(removal);
    }
  }
  return h(
    Dialog,
    { title, onClose },
    h(Form, { form, submit: ui("save"), onSubmit, onCancel: onClose }, children),
    removal && h("div", { class: "buttons apart" }, h(Action, { run: remove, class: "quiet" }, t("remove"))),
  );
}

/**
 * Return the edit of those plain settings that differ from how the dialog found them.
 * @param {Shop} opened @param {Values} values @param {(name: string, value: any) => string} show
 * @returns {Edit}
 */
export function editOfFields(opened, values, show) {
  const changed = Object.entries(values).filter(([name, value]) => value !== /** @type {Values} */ (opened)[name]);
  return {
    apply: () => Object.fromEntries(changed),
    describe: (shop) => changed.map(([name]) => show(name, /** @type {Values} */ (shop)[name])).join(", "),
  };
}

/**
 * Return a list with this entry in place of the one that matches, or at its end.
 * @template T
 * @param {T[]} list @param {(entry: T) => boolean} isSame @param {T} entry
 */
export const withEntry = (list, isSame, entry) =>
  list.some(isSame) ? list.map((one) => (isSame(one) ? entry : one)) : [...list, entry];

/** Return a code of small letters, digits and hyphens that is not taken yet. @param {string} name @param {string[]} taken */
export function makeCode(name, taken) {
  const letters = name.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();
  const words = letters.replace(/^[^a-z]+/, "").match(/[a-z0-9]+/g);
  const stem = words?.join("-").slice(0, 12) ?? "code";
  const codes = [stem, ...taken.map((_, index) => `${stem}-${index + 2}`)];
  return /** @type {string} */ (codes.find((code) => !taken.some((one) => one.toLowerCase() === code)));
}
