// The shop's currency and time zone: their section in the settings, and their dialog.

import { Field, useForm } from "../../ui/form.js";
import { h } from "../../ui/preact.js";
import { language, texts } from "../../ui/texts.js";
import { opener, Section } from "../section.js";
import { Editor } from "./editing.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { EditorProps, Shop } from "./editing.js" */

const t = texts("settings");
const currencyNames = new Intl.DisplayNames(language, { type: "currency" });

/** @param {string} code */
const nameOfCurrency = (code) => `${code} – ${currencyNames.of(code)}`;

/** @param {string} zone */
const nameOfZone = (zone) => zone.replaceAll("_", " ");

/** @param {string[]} values @param {(value: string) => string} name */
const optionsOf = (values, name) => [...new Set(values)].sort().map((value) => [value, name(value)]);

/** @param {Shop} shop */
const currencyHint = (shop) => t(`currency_${shop.currency_fixed_by ?? "OPEN"}`);

/** @param {Shop} shop */
const timezoneHint = (shop) => t(`timezone_${shop.timezone_source}`);

/** @param {{ shop: Shop, open: (draw: (props: EditorProps) => ComponentChildren) => () => void }} props */
export function Region({ shop, open }) {
  const edit = texts("ui")("edit");
  const canChange = !shop.currency_fixed_by || shop.timezone_source !== "SETTING";
  const show = open((props) => h(RegionDialog, props));
  /** @param {string} label @param {string} value @param {string} hint */
  const row = (label, value, hint) => [
    h("dt", null, label),
    h("dd", null, value, h("div", { class: "soft small" }, hint)),
  ];
  return h(
    Section,
    { title: t("region"), buttons: canChange && opener(edit, show, `${edit} ${t("region")}`) },
    h(
      "dl",
      { class: "values" },
      row(t("currency"), nameOfCurrency(shop.currency), currencyHint(shop)),
      row(t("shop_timezone"), nameOfZone(shop.timezone), timezoneHint(shop)),
    ),
  );
}

/** @param {EditorProps} props */
export function RegionDialog({ shop, onClose }) {
  const isSet = shop.timezone_source === "SETTING";
  const ofDevice = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const isProposed = shop.timezone_source === "DEFAULT";
  const form = useForm({ currency: shop.currency, timezone: isProposed ? ofDevice : shop.timezone });
  /** @param {Values} values */
  const edit = ({ currency, timezone }) => ({
    apply: () => ({
      ...(currency !== shop.currency && { currency }),
      ...((isProposed || timezone !== shop.timezone) && { timezone }),
    }),
    describe: (/** @type {Shop} */ seen) => `${seen.currency}, ${seen.timezone}`,
  });
  return h(
    Editor,
    { title: t("region"), shop, form, onClose, edit },
    h(Field, {
      name: "currency",
      label: t("currency"),
      hint: currencyHint(shop),
      kind: "select",
      options: optionsOf([shop.currency, ...Intl.supportedValuesOf("currency")], nameOfCurrency),
      disabled: Boolean(shop.currency_fixed_by),
    }),
    h(Field, {
      name: "timezone",
      label: t("shop_timezone"),
      hint: t(isSet ? "timezone_SETTING" : "timezone_CHOICE"),
      kind: "select",
      options: optionsOf([shop.timezone, ofDevice, "UTC", ...Intl.supportedValuesOf("timeZone")], nameOfZone),
      disabled: isSet,
    }),
  );
}
