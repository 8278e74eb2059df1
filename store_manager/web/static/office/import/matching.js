// The product of each row, and the dialog in which people choose it, create it, or leave the row out.

import { callOnce, newKey } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { decimalInput, money, number, parseWhole } from "../../ui/formats.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useLayoutEffect, useMemo, useState } from "../../ui/preact.js";
import { may, shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { useCatalogue } from "../goods/catalogue-copy.js";
import { Picker } from "../goods/picker.js";
import { showUnits, unitOf } from "../goods/units.js";
import { taxClassOptions } from "../products/fields.js";
import { makeSku } from "../products/values.js";
import { Entry, entryList, opener } from "../section.js";
import { MAX_SHOWN_ROWS } from "./batches.js";
import { billedCost } from "./billed-cost.js";
import { namesSupplier } from "./options.js";
import { suggestFrom } from "./suggestions.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { Sheet } from "./batches.js" */
/** @typedef {Schema<"SpreadsheetItem">} Item */
/** @typedef {Pick<Schema<"MatchedProduct">, "product_id" | "sku" | "name"> & Partial<Schema<"MatchedProduct">>} Named */
/** @typedef {{ product: Named | null, case_size?: number | null, acceptsCost?: true, userId?: string }} Answer Without a product, a customer or an accepted cost, the row is left out. */
/** @typedef {(row: number, answer: Answer | undefined) => Promise<void>} OnAnswer Undefined takes an answer back. */

const t = texts("import");

const MAX_CASE_SIZE = 1_000_000;

/** @param {{ code: string, name: string | null }} item */
export const nameItem = ({ code, name }) => [...new Set([code, name])].filter(Boolean).join(" ");

/** @param {Named} product */
const nameProduct = ({ name, sku }) => `${name} (${sku})`;

/** A name that is shown already is not repeated. @param {Named} product @param {number | null} case_size @param {string | null} [shownName] */
export const describeMatch = (product, case_size, shownName) =>
  (product.name === shownName ? product.sku : nameProduct(product)) +
  (case_size ? ` · ${t("in_each", { units: showUnits(case_size, product) })}` : "");

/** Return a button for each likely answer about a row's unit or cost. @param {Item} item @param {OnAnswer} onAnswer */
export function likelyAnswers({ row, product, reason, case_size, likely_case_sizes = [] }, onAnswer) {
  /** @param {string} action @param {Answer} answer */
  const button = (action, answer) =>
    h(
      Action,
      { key: action, class: "quiet", run: () => onAnswer(row, answer), "aria-label": t("for_row", { action, row }) },
      action,
    );
  /** @param {number} size */
  const describe = (size) =>
    product?.unit
      ? t("counts_measure", { unit: size === 1 ? product.unit : unitOf(product) })
      : t(size === 1 ? "counts_singles" : "counts_cases", { size: number(size) });
  return [
    ...likely_case_sizes.map((size) => button(describe(size), { product, case_size: size })),
    reason === "unusual_cost" && button(t("cost_is_right"), { product, case_size, acceptsCost: true }),
  ];
}

/** Return a function that suggests products for a supplier's item. It finds none until the catalogue is read. */
export function useSuggestions() {
  const { data, isComplete } = useCatalogue();
  return useMemo(
    () => suggestFrom(isComplete ? data.map((one) => ({ ...one, name: nameOf(one) })) : []),
    [data, isComplete],
  );
}

/** The rows that wait for an answer, then the others, and their sum. @param {{ sheet: Sheet, supplier?: string | null, onAnswer?: OnAnswer }} props */
export function Items({ sheet, supplier, onAnswer }) {
  const [asked, setAsked] = useState(/** @type {Item | null} */ (null));
  const isBought = namesSupplier(sheet.kind);
  const canMatch = sheet.kind !== "products";
  /** @param {string} status @param {boolean} isOpen */
  function list(status, isOpen) {
    const items = sheet.items.filter((one) => one.status === status);
    return (
      items.length > 0 &&
      h(
        "details",
        { open: isOpen },
        h("summary", null, `${t(`items_${status}`)} (${number(items.length)})`),
        entryList(items.slice(0, MAX_SHOWN_ROWS).map(showItem)),
        items.length > MAX_SHOWN_ROWS &&
          h("p", { class: "soft" }, t("further", { count: items.length - MAX_SHOWN_ROWS })),
      )
    );
  }

  /** @param {Item} item */
  function showItem(item) {
    const { row, product, quantity, amount, message, case_size } = item;
    const found = product && [
      `→ ${describeMatch(product, case_size)}`,
      quantity !== null && t("item_quantity", { units: showUnits(quantity, product) }),
      amount !== null && money(amount),
    ];
    const action = t(product ? "change_match" : "choose_product");
    return h(
      Entry,
      { key: row, name: `${t("row")} ${row}: ${nameItem(item)}`, note: message ?? found?.filter(Boolean).join(" · ") },
      onAnswer && likelyAnswers(canMatch ? item : { ...item, product: null }, onAnswer),
      onAnswer && canMatch && opener(action, () => setAsked(item), t("for_row", { action, row })),
    );
  }

  return [
    list("open", true),
    list("found", isBought && Boolean(onAnswer)),
    list("skipped", false),
    sheet.total !== null && h("p", { class: "lead" }, t("total", { amount: money(sheet.total) })),
    Number(sheet.left_out) !== 0 && h("p", null, t("total_left_out", { amount: money(sheet.left_out) })),
    asked && onAnswer && h(RowDialog, { sheet, item: asked, supplier, onAnswer, onClose: () => setAsked(null) }),
  ];
}

/** Asks for the product of a file's row. @param {{ sheet: Sheet, item: Item, supplier?: string | null, onAnswer: OnAnswer, onClose: () => void }} props */
export function RowDialog({ sheet, item, supplier, onAnswer, onClose }) {
  const hasSupplier = supplier || sheet.columns.some((one) => one.field === "supplier");
  const isRemembered = hasSupplier && may("set_supplier_match");
  return h(MatchDialog, {
    item,
    supplier,
    billed: sheet.invoice?.lines[item.row - 1],
    hint: namesSupplier(sheet.kind) ? t(isRemembered ? "match_remembered" : "match_once") : "",
    hasCases: sheet.kind !== "prices",
    onAnswer: (answer) => onAnswer(item.row, answer),
    onClose,
  });
}

/**
 * @param {object} props
 * @param {Pick<Item, "code" | "product" | "case_size"> & { name: string | null, barcode: string | null, candidates?: Named[] }} props.item
 * @param {string | null} [props.supplier]
 * @param {Schema<"SupplierInvoiceLine">} [props.billed]
 * @param {string} props.hint
 * @param {boolean} props.hasCases
 * @param {(answer: Answer) => Promise<unknown>} props.onAnswer
 * @param {() => void} props.onClose
 */
export function MatchDialog({ item, supplier, billed, hint, hasCases, onAnswer, onClose }) {
  const [product, setProduct] = useState(/** @type {Named | null} */ (item.product));
  const [isNew, setNew] = useState(false);
  // A request that is sent again has the same SKU, so it creates one product.
  const [skuEnding] = useState(() => newKey().slice(0, 6));
  const barcode = item.product || item.candidates?.length ? "" : item.barcode;
  const form = useForm({ case_size: String(item.case_size ?? ""), name: item.name, barcode, supplier });
  const suggest = useSuggestions();
  const candidates = item.product || item.candidates?.length ? item.candidates : suggest(item.name ?? "");
  const { unit, cost } = billedCost(billed, parseWhole(form.values.case_size));
  useLayoutEffect(() => form.set({ cost: decimalInput(cost?.toFixed(shop()?.decimal_places)) }), [cost]);
  /** @param {string} label */
  const perUnit = (label) => (unit ? `${label} / ${unitOf({ unit })}` : label);
  /** @param {Answer} answer */
  const send = (answer) => onAnswer(answer).then(onClose);

  /** @param {Named} chosen */
  function choose(chosen) {
    setProduct(chosen);
    setNew(false);
  }

  /** @param {Values} values */
  async function onSubmit({ name, sku, price, case_size, ...details }) {
    const given = Object.fromEntries(Object.entries({ ...details, unit }).filter(([, value]) => value));
    const body = { ...given, name, price, sku: sku ?? makeSku(name ?? "", skuEnding) };
    const chosen = isNew ? await callOnce("POST", "/products", { body }) : product;
    if (!chosen) {
      throw new Mistake(t("choose_first"));
    }
    choose(chosen);
    await send({ product: chosen, case_size: hasCases ? case_size : null });
  }

  return h(
    Dialog,
    { title: t("which_product", { name: nameItem(item) }), onClose },
    h(
      "div",
      { class: "stack" },
      !isNew && h(Picker, { takesPacks: true, onPick: choose }),
      !isNew &&
        h(
          "div",
          { class: "buttons" },
          candidates?.map((one) => opener(nameProduct(one), () => choose(one))),
          may("create_product") && opener(t("create_product"), () => setNew(true)),
          h(Action, { class: "quiet", run: () => send({ product: null }) }, t("leave_row_out")),
        ),
      !isNew && product && h(Notice, { kind: "good" }, nameProduct(product)),
      h(
        Form,
        { form, submit: t(isNew ? "create_and_match" : "take_product"), onSubmit, onCancel: onClose },
        isNew &&
          h(
            "div",
            { class: "columns new-product" },
            h(Field, { name: "name", label: t("field_name"), required: true, maxLength: 200 }),
            h(Field, { name: "price", label: perUnit(t("field_price")), required: true, kind: "money" }),
            h(Field, { name: "cost", label: perUnit(t("field_cost")), kind: "money" }),
            Boolean(shop()?.tax_classes.length) &&
              h(Field, { name: "tax_class", label: t("field_tax_class"), kind: "select", options: taxClassOptions() }),
            h(Field, { name: "supplier", label: t("field_supplier"), maxLength: 200 }),
            h(Field, { name: "sku", label: t("field_sku"), maxLength: 64 }),
            h(Field, { name: "barcode", label: t("field_barcode") }),
          ),
        hasCases &&
          h(Field, {
            name: "case_size",
            label: product?.unit && !isNew ? `${t("case_size")} (${product.unit})` : t("case_size"),
            hint: t("case_size_hint"),
            kind: "whole",
            min: 1,
            max: MAX_CASE_SIZE,
          }),
        hint && h("p", { class: "soft small" }, hint),
      ),
    ),
  );
}
