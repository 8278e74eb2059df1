// The dialogs for a preset, a tax and a tax class.

import { PERCENT, readPresets } from "../../session/opening.js";
import { Field, useForm } from "../../ui/form.js";
import { date, decimalInput, number } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Notice } from "../../ui/notice.js";
import { h, useLayoutEffect, useState } from "../../ui/preact.js";
import { nameOfClass, nameOfTax } from "../../ui/shop-names.js";
import { language, texts } from "../../ui/texts.js";
import { opener } from "../section.js";
import { Editor, makeCode, withEntry } from "./editing.js";
import { languageField, showValue } from "./shop.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { Edit, EditorProps, Shop } from "./editing.js" */
/** @typedef {Schema<"ShopTax">} Tax */
/** @typedef {Schema<"ShopTaxClass">} TaxClass */

const t = texts("settings");

/** @param {Tax} tax */
export const describeRates = (tax) =>
  tax.rates
    .map((rate) =>
      t(rate.from ? "rate_from" : "rate", { percent: number(rate.percent, 4), day: rate.from && date(rate.from) }),
    )
    .join(", ");

/** @param {Tax} tax */
export const describeTax = (tax) => `${nameOfTax(tax)} ${describeRates(tax)}`;

/** Return the taxes of a class for people. @param {TaxClass} taxClass @param {Tax[]} taxes */
export const describeClass = (taxClass, taxes) =>
  taxes
    .filter((tax) => taxClass.taxes.includes(tax.code))
    .map(describeTax)
    .join(" + ") || t("no_tax");

/** @param {EditorProps} props */
export function PresetDialog({ shop, onClose }) {
  const presets = useLoad(async () => (await readPresets()).presets, []);
  const form = useForm({ preset: "", percent: "" });
  const chosen = presets.data?.find((one) => one.preset === form.values.preset);
  // The dialog that names the shop has also asked for the language of its receipts.
  const usualLanguage = shop.name ? shop.language : chosen?.settings.language;
  useLayoutEffect(() => form.set({ language: usualLanguage }), [usualLanguage]);
  /** @param {Values} values @returns {Edit | null} */
  const edit = ({ preset, percent, language }) =>
    chosen
      ? {
          apply: () => ({ preset, language, ...(chosen.needs_percent && { percent }) }),
          describe: ({ taxes }) => taxes.map(describeTax).join(", "),
        }
      : null;
  return h(
    Editor,
    { title: t("use_preset"), shop, form, onClose, edit },
    loaded(presets, (all) => {
      const options = all.map((one) => [one.preset, language === "fr" ? one.name_fr : one.name]);
      return h(Field, { name: "preset", label: t("preset"), kind: "radio", required: true, options });
    }),
    chosen?.needs_percent && h(Field, { name: "percent", label: t("percent"), required: true, ...PERCENT }),
    chosen &&
      h(
        "ul",
        null,
        !chosen.needs_percent && h("li", null, chosen.settings.taxes.map(describeTax).join(", ")),
        h("li", null, showValue("prices_include_tax", chosen.settings.prices_include_tax)),
        h("li", null, showValue("cash_step", chosen.settings.cash_step ?? shop.cash_step)),
      ),
    chosen && languageField(),
    shop.taxes.length > 0 && h(Notice, { kind: "warn" }, t("preset_replaces")),
    h("p", { class: "soft small" }, t("check_rates")),
  );
}

/** @param {EditorProps & { tax?: Tax }} props */
export function TaxDialog({ shop, tax, onClose }) {
  const rates = tax?.rates ?? [];
  const [rateCount, setRateCount] = useState(rates.length || 1);
  const form = useForm({
    ...Object.fromEntries(
      rates.flatMap((rate, row) => [
        [`percent${row}`, decimalInput(rate.percent)],
        [`from${row}`, rate.from],
      ]),
    ),
    name: tax ? (tax.name ?? tax.code) : "",
    name_fr: tax?.name_fr,
    number: tax?.number,
    is_usual: true,
  });
  const rows = [...Array(rateCount).keys()];
  /** @param {string} code @returns {Edit["describe"]} */
  const describer = (code) => (settings) =>
    settings.taxes
      .filter((one) => one.code === code)
      .flatMap((one) => [one.name, one.name_fr, describeRates(one), one.number].filter(Boolean))
      .join(", ");
  /** @param {Values} values @returns {Edit | null} */
  function edit(values) {
    const given = rows.filter((row) => values[`percent${row}`] !== null);
    const repeated = given.find((row) =>
      given.some((one) => one < row && values[`from${one}`] === values[`from${row}`]),
    );
    if (repeated !== undefined) {
      form.fail(`from${repeated}`, t("day_needed"));
      return null;
    }
    const taken = shop.taxes.map((one) => one.code);
    const code = tax?.code ?? makeCode(values.name, taken).toUpperCase();
    const changed = {
      code,
      name: values.name,
      name_fr: values.name_fr,
      number: values.number,
      rates: given.map((row) => ({ percent: values[`percent${row}`], from: values[`from${row}`] })),
    };
    return {
      apply: (settings) => ({
        taxes: withEntry(settings.taxes, (one) => one.code === code, changed),
        ...(!tax && classesWith(settings, values.is_usual ? [code] : [])),
      }),
      describe: describer(code),
    };
  }
  const removal = tax && {
    text: t("remove_tax_text"),
    apply: (/** @type {Shop} */ settings) => ({
      taxes: settings.taxes.filter((one) => one.code !== tax.code),
      tax_classes: settings.tax_classes.map((one) => ({
        ...one,
        taxes: one.taxes.filter((code) => code !== tax.code),
      })),
    }),
    describe: describer(tax.code),
  };
  /** @param {number} row */
  const rateFields = (row) =>
    h(
      "div",
      { class: "columns" },
      h(Field, { name: `percent${row}`, label: t(row ? "later_percent" : "percent"), required: row === 0, ...PERCENT }),
      h(Field, { name: `from${row}`, label: t(row ? "later_from" : "from"), kind: "date" }),
    );
  return h(
    Editor,
    { title: tax ? nameOfTax(tax) : t("add_tax"), shop, form, onClose, edit, removal },
    h(
      "div",
      { class: "columns" },
      h(Field, { name: "name", label: t("tax_name"), required: true, maxLength: 40 }),
      h(Field, { name: "name_fr", label: t("tax_name_fr"), maxLength: 40 }),
    ),
    h(Field, { name: "number", label: t("tax_number"), hint: t("tax_number_hint"), maxLength: 40 }),
    rows.map(rateFields),
    rateCount < 20 &&
      h(
        "div",
        { class: "buttons" },
        opener(t("add_rate"), () => setRateCount(rateCount + 1)),
      ),
    !tax && h(Field, { name: "is_usual", label: t("tax_is_usual"), kind: "checkbox" }),
  );
}

/** Add taxes to the usual class. A shop without one gets it, and a class without taxes. @param {Shop} shop @param {string[]} codes */
function classesWith(shop, codes) {
  const usual = shop.default_tax_class ?? "standard";
  const present = shop.tax_classes.find((one) => one.name === usual)?.taxes ?? [];
  const classes = shop.tax_classes.length ? shop.tax_classes : [usual, "zero"].map((name) => ({ name, taxes: [] }));
  const changed = { name: usual, taxes: [...new Set([...present, ...codes])] };
  return { default_tax_class: usual, tax_classes: withEntry(classes, (one) => one.name === usual, changed) };
}

/** @param {EditorProps & { taxClass?: TaxClass }} props */
export function ClassDialog({ shop, taxClass, onClose }) {
  const isUsual = taxClass?.name === shop.default_tax_class;
  const ticked = (taxClass?.taxes ?? []).map((code) => [`tax ${code}`, true]);
  const form = useForm({ name: taxClass?.name, ...Object.fromEntries(ticked) });
  /** @param {string} name @returns {Edit["describe"]} */
  const describer = (name) => (settings) =>
    settings.tax_classes
      .filter((one) => one.name === name)
      .map((one) => describeClass(one, settings.taxes))
      .join();
  /** @param {Values} values @returns {Edit | null} */
  function edit({ name, is_usual, ...values }) {
    if (!taxClass && shop.tax_classes.some((one) => one.name.toLowerCase() === name.toLowerCase())) {
      form.fail("name", t("name_taken"));
      return null;
    }
    const changed = { name, taxes: shop.taxes.map((tax) => tax.code).filter((code) => values[`tax ${code}`]) };
    return {
      apply: (settings) => ({
        tax_classes: withEntry(settings.tax_classes, (one) => one.name === name, changed),
        ...(is_usual && { default_tax_class: name }),
      }),
      describe: describer(name),
    };
  }
  const removal =
    taxClass && !isUsual
      ? {
          text: t("remove_class_text"),
          apply: (/** @type {Shop} */ { tax_classes }) => ({
            tax_classes: tax_classes.filter((one) => one.name !== taxClass.name),
          }),
          describe: describer(taxClass.name),
        }
      : undefined;
  return h(
    Editor,
    { title: taxClass ? nameOfClass(taxClass.name) : t("add_class"), shop, form, onClose, edit, removal },
    taxClass &&
      nameOfClass(taxClass.name) !== taxClass.name &&
      h("p", { class: "soft" }, t("class_in_files", { name: taxClass.name })),
    !taxClass &&
      h(Field, { name: "name", label: t("class_name"), hint: t("class_name_hint"), required: true, maxLength: 64 }),
    h(
      "fieldset",
      { class: "field" },
      h("legend", null, t("class_taxes")),
      shop.taxes.map((tax) => h(Field, { name: `tax ${tax.code}`, label: describeTax(tax), kind: "checkbox" })),
    ),
    !isUsual && h(Field, { name: "is_usual", label: t("make_usual"), kind: "checkbox" }),
  );
}
