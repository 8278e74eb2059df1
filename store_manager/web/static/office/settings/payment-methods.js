// The payment methods that the till offers beside cash and card.

import { methodKey } from "../../shared/orders/labels.js";
import { Field, useForm } from "../../ui/form.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { adder, Entry, entriesEnd, entryList, entryOpener, Section } from "../section.js";
import { Editor, withEntry } from "./editing.js";

/** @import { Edit, EditorProps, Shop } from "./editing.js" */
/** @typedef {Shop["payment_methods"][number]} Method */

const t = texts("payment");
const ui = texts("ui");

const MAX_METHODS = 12;
const USUAL = ["CHEQUE", "BANK_TRANSFER", "MEAL_VOUCHER"].map((method) => ({
  method,
  name: texts("orders")(`method_${method}`),
}));

/** @param {{ shop: Shop, open: import("./view.js").Open }} props */
export function PaymentMethods({ shop, open }) {
  const add = open((props) => h(MethodDialog, props));
  const entries = (shop.payment_methods ?? []).map((own) => {
    const edit = open((props) => h(MethodDialog, { ...props, own }));
    const note = [own.keeps_excess && t("keeps_excess"), t("method_code", { code: own.method })]
      .filter(Boolean)
      .join(" · ");
    return h(Entry, { name: own.name, note }, entryOpener(`${ui("edit")} ${own.name}`, edit));
  });
  const isFull = entries.length >= MAX_METHODS;
  return h(
    Section,
    { title: t("methods"), note: t("methods_text", { most: MAX_METHODS }) },
    entries.length > 0 && entryList(entries),
    !isFull && entriesEnd(adder(t("add_method"), add)),
  );
}

/** Return a free code. It is the name, so payments that were typed under that name join it. @param {string} name @param {Method[]} listed */
function codeFor(name, listed) {
  const stem = USUAL.find((one) => methodKey(one.name) === methodKey(name))?.method ?? methodKey(name).slice(0, 36);
  const codes = [stem, ...listed.map((_, index) => `${stem} ${index + 2}`)];
  return /** @type {string} */ (codes.find((code) => !listed.some((one) => one.method === code)));
}

/** @param {EditorProps & { own?: Method }} props */
function MethodDialog({ shop, own, onClose }) {
  const listed = shop.payment_methods ?? [];
  const form = useForm({ name: own?.name, keeps_excess: Boolean(own?.keeps_excess) });
  /** @param {string} code @returns {Edit["describe"]} */
  const describer = (code) => (settings) => {
    const found = settings.payment_methods.find((one) => one.method === code);
    return [found?.name, found?.keeps_excess && t("keeps_excess")].filter(Boolean).join(" · ");
  };
  /** @param {import("../../ui/form.js").Values} values @returns {Edit} */
  function edit({ name, keeps_excess }) {
    const method = own?.method ?? codeFor(name, listed);
    const entry = { method, name, ...(keeps_excess && { keeps_excess }) };
    return {
      apply: ({ payment_methods = [] }) => ({
        payment_methods: withEntry(payment_methods, (one) => one.method === method, entry),
      }),
      describe: describer(method),
      refusal: t("method_exists"),
    };
  }
  const removal = own && {
    text: t("remove_method_text"),
    apply: (/** @type {Shop} */ { payment_methods }) => ({
      payment_methods: payment_methods.filter((one) => one.method !== own.method),
    }),
    describe: describer(own.method),
  };
  const unlisted = USUAL.filter(({ method }) => !listed.some((one) => one.method === method));
  return h(
    Editor,
    { title: own?.name ?? t("add_method"), shop, form, onClose, edit, removal },
    h(Field, {
      name: "name",
      label: texts("orders")("method_name"),
      hint: own && t("rename_hint"),
      required: true,
      maxLength: 40,
      suggestions: own ? undefined : unlisted.map((one) => one.name),
    }),
    h(Field, { name: "keeps_excess", label: t("keeps_excess"), hint: t("keeps_excess_hint"), kind: "checkbox" }),
  );
}
