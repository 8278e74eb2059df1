// What people say about a file: what is in it, and how to read its cells.

import { Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { isChain, locationOptions } from "../../ui/locations.js";
import { h, useId } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { language, texts } from "../../ui/texts.js";

/** @import { Values } from "../../ui/form.js" */
/** @import { Operation, Options } from "../../ui/schema.js" */
/** @typedef {NonNullable<Options<"POST", "/spreadsheets">["query"]>} FileQuery */

const t = texts("import");

export const FILE_TYPES = ".csv,.tsv,.txt,.xlsx,.xls,.ods,.xml,.pdf";

/** @type {[string, Operation][]} */
const KINDS = [
  ["products", "batch_products"],
  ["prices", "batch_prices"],
  ["costs", "batch_products"],
  ["stock", "batch_counts"],
  ["delivery", "batch_adjustments"],
  ["suppliers", "batch_suppliers"],
  ["purchases", "batch_purchases"],
  ["customers", "batch_customers"],
  ["history", "batch_history"],
  ["gift_cards", "batch_balances"],
];

export const allowedKinds = () => KINDS.filter(([, needs]) => may(needs)).map(([kind]) => kind);

const ENCODINGS = [
  "windows-1252",
  "macintosh",
  "cp850",
  "windows-1250",
  "windows-1251",
  "iso-8859-15",
  "utf-16le",
  "utf-16be",
];

/** @param {Values} values @param {Record<string, string>} assigned Fields by `@` and a column's letter. @returns {FileQuery} */
export function queryOf(values, assigned) {
  const { kind, reference, replace_stock, negative_as_zero, decimal, dates, encoding, sheet } = values;
  const columns = Object.keys(assigned).length ? JSON.stringify(assigned) : null;
  return {
    kind,
    reference,
    replace_stock,
    negative_as_zero,
    decimal,
    dates,
    encoding,
    sheet,
    columns,
    allow_short: values.allow_short || undefined,
    round_down: values.round_down || undefined,
    location: values.location,
    goods: values.goods,
    ...(namesSupplier(kind) && { supplier: values.supplier }),
    ...(checksCosts(kind) && { accept_all_costs: values.accept_all_costs || undefined }),
    ...(kind === "delivery" && { purchase_order: values.purchase_order, allow_more: values.allow_more }),
    language: language === "fr" ? "fr" : "en",
  };
}

/** @param {string | null} [kind] A file of no known kind may be a supplier's, too. */
export const namesSupplier = (kind) => !kind || ["costs", "delivery", "suppliers", "purchases"].includes(kind);

/** @param {string | null} [kind] */
const checksCosts = (kind) => namesSupplier(kind) || kind === "products";

/** @typedef {{ options: Values, onApply: (options: Values) => void }} OptionsProps */

/** `isFixed` says that the kind of file can't be changed. @param {OptionsProps & { isFixed: boolean, onClose: () => void }} props */
export function OptionsDialog({ options, isFixed, onApply, onClose }) {
  const form = useForm(options);
  const { kind, orders } = form.values;
  return h(
    Dialog,
    { title: t("options"), onClose },
    h(
      Form,
      { form, submit: t("look"), onSubmit: onApply, onCancel: onClose },
      kindFields(kind, isFixed),
      kind === "purchases" && h(OrdersFile, { file: orders, onChoose: (file) => form.set({ orders: file }) }),
      rareFields(kind),
    ),
  );
}

/** Asks for the one option without which a file can't be read. @param {{ name: keyof typeof TEXT_FIELDS, why: string, onApply: OptionsProps["onApply"] }} props */
export function MissingOption({ name, why, onApply }) {
  const form = useForm({});
  const field = h(Field, { name, ...TEXT_FIELDS[name](), hint: why, required: true });
  return h("div", { class: "card" }, h(Form, { form, submit: t("look"), onSubmit: onApply }, field));
}

const TEXT_FIELDS = {
  reference: () => ({ label: t("reference"), hint: t("reference_hint"), maxLength: 100 }),
  supplier: () => ({ label: t("field_supplier"), hint: t("supplier_hint"), maxLength: 200 }),
};

/** @param {{ file?: File, onChoose: (file: File | undefined) => void }} props */
function OrdersFile({ file, onChoose }) {
  const id = useId();
  return h(
    "div",
    { class: "field" },
    h("label", { for: id }, t("orders_file")),
    h("input", {
      id,
      type: "file",
      accept: FILE_TYPES,
      "aria-describedby": `${id}-hint`,
      onChange: (/** @type {Event} */ event) => onChoose(/** @type {HTMLInputElement} */ (event.target).files?.[0]),
    }),
    h("span", { id: `${id}-hint`, class: "hint" }, file?.name ?? t("orders_file_hint")),
  );
}

/** @param {string | null} chosen The kind of file. @param {boolean} isFixed */
const kindFields = (chosen, isFixed) => [
  !isFixed &&
    h(Field, {
      name: "kind",
      label: t("kind"),
      kind: "select",
      options: [["", t("kind_auto")], ...allowedKinds().map((kind) => [kind, t(`kind_${kind}`)])],
    }),
  h(Field, { name: "reference", ...TEXT_FIELDS.reference() }),
  isChain() &&
    h(Field, {
      name: "location",
      label: t("field_location"),
      hint: t("location_hint"),
      kind: "select",
      options: [["", t("location_auto")], ...locationOptions()],
    }),
  namesSupplier(chosen) && h(Field, { name: "supplier", ...TEXT_FIELDS.supplier() }),
  chosen === "delivery" &&
    may("batch_arrivals") && [
      h(Field, { name: "purchase_order", label: t("purchase_order"), hint: t("purchase_order_hint"), maxLength: 100 }),
      h(Field, { name: "allow_more", label: t("allow_more"), kind: "checkbox" }),
    ],
];

/** @param {string | null} chosen The kind of file. */
const rareFields = (chosen) =>
  h(
    "details",
    null,
    h("summary", null, t("more")),
    h(
      "div",
      { class: "stack" },
      checksCosts(chosen) && h(Field, { name: "accept_all_costs", label: t("accept_all_costs"), kind: "checkbox" }),
      may("batch_counts") && [
        h(Field, { name: "replace_stock", label: t("replace_stock"), hint: t("replace_stock_hint"), kind: "checkbox" }),
        h(Field, { name: "negative_as_zero", label: t("negative_as_zero"), kind: "checkbox" }),
        h(Field, { name: "round_down", label: t("round_down"), kind: "checkbox" }),
        h(Field, { name: "allow_short", label: t("allow_short"), hint: t("allow_short_hint"), kind: "checkbox" }),
      ],
      h(
        "div",
        { class: "columns" },
        h(Field, {
          name: "decimal",
          label: t("decimal"),
          kind: "select",
          options: [
            ["", t("automatic")],
            [",", t("comma")],
            [".", t("point")],
          ],
        }),
        h(Field, {
          name: "dates",
          label: t("dates"),
          kind: "select",
          options: [
            ["", t("automatic")],
            ["day-first", t("day_first")],
            ["month-first", t("month_first")],
          ],
        }),
        h(Field, {
          name: "encoding",
          label: t("encoding"),
          kind: "select",
          options: [["", "UTF-8"], ...ENCODINGS.map((one) => [one, one])],
        }),
        h(Field, {
          name: "goods",
          label: t("goods"),
          kind: "select",
          options: [["", t("automatic")], ...["new", "arrived", "returned"].map((one) => [one, t(`goods_${one}`)])],
        }),
        h(Field, { name: "sheet", label: t("sheet"), maxLength: 100 }),
      ),
    ),
  );
