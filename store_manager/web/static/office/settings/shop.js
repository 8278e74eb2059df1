// The dialogs for the shop's name, prices and cash, scale labels, and tills.

import { taxNumberField } from "../../session/opening.js";
import { ADDRESS, addressFields, CountryField } from "../../shared/invoices.js";
import { Field, useForm } from "../../ui/form.js";
import { decimalInput, money } from "../../ui/formats.js";
import { currentLocation, isChain, locationOptions } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { Editor, editOfFields, makeCode, withEntry } from "./editing.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { Edit, EditorProps, Shop } from "./editing.js" */

const t = texts("settings");

export const DETAILS = /** @type {const} */ ([
  "name",
  "printed_address",
  "phone",
  "tax_number",
  "business_number",
  "receipt_footer",
  "language",
]);
const SCALE_CHOICES = {
  scale_label_layout: ["FIVE_DIGITS", "ALWAYS_FIVE_DIGITS", "VERIFIER_AND_FOUR_DIGITS", "VERIFIER_AND_FIVE_DIGITS"],
  scale_label_value: ["QUANTITY", "PRICE"],
};
export const SCALES = /** @type {const} */ (["scale_label_layout", "scale_label_value"]);

/** @type {Record<string, string>} */
const LANGUAGES = { en: "English", fr: "Français" };

/** Return the value of a plain setting for people. @param {string} name @param {any} value */
export function showValue(name, value) {
  if (name === "prices_include_tax") {
    return t(value ? "with_tax" : "without_tax");
  }
  if (name === "cash_step") {
    return value ? t("rounded_to", { coin: money(value) }) : t("not_rounded");
  }
  if (name in SCALE_CHOICES) {
    return t(`scale_${value}`);
  }
  return name === "language" ? LANGUAGES[value] : (value ?? "");
}

/** @param {EditorProps} props */
export function DetailsDialog({ shop, onClose }) {
  const names = /** @type {const} */ ([...DETAILS, ...ADDRESS, "address"]).filter((name) => name !== "printed_address");
  const form = useForm(Object.fromEntries(names.map((name) => [name, shop[name]])));
  /** @param {string} name @param {number} maxLength @param {Values} [more] */
  const field = (name, maxLength, more) => h(Field, { name, label: t(name), maxLength, ...more });
  return h(
    Editor,
    { title: t("shop"), shop, form, onClose, edit: (values) => editOfFields(shop, values, showValue) },
    field("name", 200, { required: true }),
    h("div", { class: "columns" }, addressFields(Boolean(form.values.street))),
    h(CountryField, { required: Boolean(form.values.street) }),
    shop.address &&
      field("address", 500, { kind: "textarea", label: t("other_address"), hint: t("other_address_hint") }),
    field("phone", 40, { kind: "tel" }),
    taxNumberField(),
    field("business_number", 200, { hint: t("business_number_hint") }),
    field("receipt_footer", 500, { kind: "textarea", hint: t("receipt_footer_hint") }),
    languageField(),
  );
}

/** @param {EditorProps} props */
export function PricesDialog({ shop, onClose }) {
  const form = useForm({ prices_include_tax: shop.prices_include_tax });
  return h(
    Editor,
    { title: t("prices"), shop, form, onClose, edit: (values) => editOfFields(shop, values, showValue) },
    h(Field, { name: "prices_include_tax", label: t("include_tax"), hint: t("include_tax_hint"), kind: "checkbox" }),
  );
}

/** @param {EditorProps} props */
export function CashDialog({ shop, onClose }) {
  const form = useForm({ cash_step: decimalInput(shop.cash_step) });
  /** @param {Values} values */
  const edit = ({ cash_step }) => editOfFields(shop, { cash_step: Number(cash_step) ? cash_step : null }, showValue);
  return h(
    Editor,
    { title: t("cash_step"), shop, form, onClose, edit },
    h(Field, { name: "cash_step", label: t("coin"), hint: t("coin_hint"), kind: "money", max: 1000 }),
  );
}

/** @param {EditorProps} props */
export function ScalesDialog({ shop, onClose }) {
  const form = useForm(Object.fromEntries(SCALES.map((name) => [name, shop[name]])));
  const fields = SCALES.map((name) => {
    const options = SCALE_CHOICES[name].map((value) => /** @type {[string, string]} */ ([value, t(`scale_${value}`)]));
    return h(Field, { name, label: t(name), hint: t(`${name}_hint`), kind: "select", options });
  });
  return h(
    Editor,
    { title: t("scales"), shop, form, onClose, edit: (values) => editOfFields(shop, values, showValue) },
    fields,
  );
}

/** @param {EditorProps & { till?: Schema<"ShopTill">, location?: string }} props */
export function TillDialog({ shop, till, location = currentLocation(), onClose }) {
  const form = useForm({ name: till ? nameOfTill(till) : "", location });
  /** @param {string} code @returns {Edit["describe"]} */
  const describer = (code) => (settings) =>
    settings.tills
      .filter((one) => one.till === code)
      .map(nameOfTill)
      .join();
  /** @param {Values} values @returns {Edit | null} */
  function edit({ name, location: chosen }) {
    if (shop.tills.some((one) => one.till !== till?.till && nameOfTill(one).toLowerCase() === name.toLowerCase())) {
      form.fail("name", t("name_taken"));
      return null;
    }
    const taken = shop.tills.map((one) => one.till);
    const code = till?.till ?? makeCode(name, taken);
    const changed = { ...(till ?? (isChain() && { location: chosen })), till: code, name };
    return {
      apply: ({ tills }) => ({ tills: withEntry(tills, (one) => one.till === code, changed) }),
      describe: describer(code),
    };
  }
  const removal = till && {
    text: t("remove_till_text"),
    apply: (/** @type {Shop} */ { tills }) => ({ tills: tills.filter((one) => one.till !== till.till) }),
    describe: describer(till.till),
  };
  return h(
    Editor,
    { title: till ? nameOfTill(till) : t("add_till"), shop, form, onClose, edit, removal },
    h(Field, { name: "name", label: t("till_name"), hint: t("till_name_hint"), required: true, maxLength: 64 }),
    !till &&
      isChain() &&
      h(Field, {
        name: "location",
        label: texts("ui")("location"),
        hint: t("till_location_hint"),
        kind: "select",
        options: locationOptions(),
      }),
  );
}

/** @param {Schema<"ShopTill">} till */
export const nameOfTill = (till) => till.name || till.till;

export const languageField = () =>
  h(Field, { name: "language", label: t("language"), kind: "select", options: Object.entries(LANGUAGES) });
