// What people say about a file: what is in it, which column is what, and how to read it.

import { Choice } from "../../shared/orders/period.js";
import { Field } from "../../ui/form.js";
import { isChain, locationOptions } from "../../ui/locations.js";
import { Action } from "../../ui/notice.js";
import { h, useEffect, useRef } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { language, texts } from "../../ui/texts.js";
import { nameColumn } from "./rows.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { Operation, Options } from "../../ui/schema.js" */
/** @typedef {Schema<"SpreadsheetColumn">} Column */
/** @typedef {{ label: string, kind: string | null, columns: Record<string, string> }} Answer */
/** @typedef {NonNullable<Options<"POST", "/spreadsheets">["query"]>} FileQuery */

const t = texts("import");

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

const FIELDS = `
  sku name price on_hand barcode barcodes category description cost supplier sale_price sale_from sale_until
  open_price currency tax_class taxable low_stock_at received quantity counted_at location tracked by_weight unit
  price_per option option_name handle parent id goods_type active archived first_name email phone tax_exemption
  exempt_from order sold_at family options scale_code on_sale surcharge case_size cases case_cost supplier_sku pack
  new_count for_sale has_tax
  sold_time time_zone sale_status cancelled_at row_total row_discount row_tax order_subtotal order_discount
  order_shipping order_tax order_total order_refund tax_exempt
  card_code opening_balance card_status expires_at
  order_status expected_on variant_id rejected discount_rate freight lead_days contact address pack_size purchase_cost
  prices reorder_points reorder_targets
`
  .trim()
  .split(/\s+/);

const ENCODINGS = [
  ["utf-8", "UTF-8"],
  ["windows-1252", "Windows (1252)"],
  ["macintosh", "Mac"],
  ["cp850", "MS-DOS (850)"],
];

export const NO_OPTIONS = {
  kind: "",
  reference: "",
  replace_stock: false,
  negative_as_zero: false,
  decimal: "",
  dates: "",
  encoding: "",
  sheet: "",
  location: "",
  supplier: "",
  purchase_order: "",
  allow_more: false,
};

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
    location: values.location,
    ...(namesSupplier(kind) && { supplier: values.supplier }),
    ...(kind === "delivery" && { purchase_order: values.purchase_order, allow_more: values.allow_more }),
    language: language === "fr" ? "fr" : "en",
  };
}

/** @param {string} kind */
const namesSupplier = (kind) => ["suppliers", "purchases"].includes(kind);

/** @param {string} chosen The kind of file. */
export const kindFields = (chosen) => [
  h(Field, {
    name: "kind",
    label: t("kind"),
    kind: "radio",
    options: [
      ["", t("kind_auto")],
      ...KINDS.filter(([, needs]) => may(needs)).map(([kind]) => [kind, t(`kind_${kind}`)]),
    ],
  }),
  h(Field, { name: "reference", label: t("reference"), hint: t("reference_hint"), maxLength: 100 }),
  isChain() &&
    h(Field, {
      name: "location",
      label: t("field_location"),
      hint: t("location_hint"),
      kind: "select",
      options: [["", t("location_auto")], ...locationOptions()],
    }),
  namesSupplier(chosen) &&
    h(Field, { name: "supplier", label: t("field_supplier"), hint: t("supplier_hint"), maxLength: 200 }),
  chosen === "delivery" &&
    may("batch_arrivals") && [
      h(Field, { name: "purchase_order", label: t("purchase_order"), hint: t("purchase_order_hint"), maxLength: 100 }),
      h(Field, { name: "allow_more", label: t("allow_more"), kind: "checkbox" }),
    ],
];

/**
 * A question about a file, with a button for each answer that the user's role allows.
 * @param {{ text: string, choices: Answer[], onAnswer: (answer: Answer) => unknown }} props
 */
export function Question({ text, choices, onAnswer }) {
  const title = useRef(/** @type {HTMLHeadingElement | null} */ (null));
  useEffect(() => {
    title.current?.focus({ preventScroll: true });
    title.current?.parentElement?.scrollIntoView();
  }, [choices]);
  const allowed = choices.filter((one) => KINDS.every(([kind, needs]) => kind !== one.kind || may(needs)));
  return h(
    "section",
    { class: "card stack" },
    h("h2", { ref: title, tabIndex: -1, class: "lead" }, t("question")),
    h("p", null, text),
    allowed.map((one) => h(Action, { key: one.label, class: "quiet", run: () => onAnswer(one) }, one.label)),
  );
}

export const rareFields = () =>
  h(
    "details",
    null,
    h("summary", null, t("more")),
    h(
      "div",
      { class: "stack" },
      may("batch_counts") && [
        h(Field, { name: "replace_stock", label: t("replace_stock"), hint: t("replace_stock_hint"), kind: "checkbox" }),
        h(Field, { name: "negative_as_zero", label: t("negative_as_zero"), kind: "checkbox" }),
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
          options: [["", t("automatic")], ...ENCODINGS],
        }),
        h(Field, { name: "sheet", label: t("sheet"), maxLength: 100 }),
      ),
    ),
  );

/**
 * A choice of field for each column. If the store asks, the list is open, and rival columns start unassigned.
 * @param {{ columns: Column[], isAsked: boolean, assigned: Record<string, string>, onAssign: (key: string, field: string) => void }} props
 */
export function ColumnChoices({ columns, isAsked, assigned, onAssign }) {
  const options = FIELDS.map((field) => [field, t(`field_${field}`)]).sort((one, other) =>
    one[1].localeCompare(other[1], language),
  );
  const choices = columns.map((column) => {
    const key = `@${column.letter}`;
    const hasRival = isAsked && columns.some((other) => other !== column && other.read_as === column.read_as);
    return h(Choice, {
      label: nameColumn(column),
      value: assigned[key] ?? (hasRival ? "" : (column.read_as ?? "")),
      options: [["", t("not_read")], ...options],
      onChange: (field) => onAssign(key, field),
    });
  });
  return h(
    "details",
    { open: isAsked || Object.keys(assigned).length > 0 },
    h("summary", null, t("assign")),
    h("p", { class: "soft small" }, t("assign_hint")),
    h("div", { class: "columns" }, choices),
  );
}
