// The one form that opens a shop. The country proposes the currency, the time zone and the taxes.

import { ADDRESS, addressFields, countryField } from "../shared/invoices.js";
import { call } from "../ui/api.js";
import { Field, Form, useForm } from "../ui/form.js";
import { decimalInput } from "../ui/formats.js";
import { loaded, useLoad } from "../ui/loading.js";
import { h } from "../ui/preact.js";
import { loadShop } from "../ui/session.js";
import { language, texts } from "../ui/texts.js";

/** @import { Schema } from "../ui/api.js" */
/** @import { Values } from "../ui/form.js" */
/** @typedef {Schema<"Shop">} Shop */
/** @typedef {{ shop: Shop, onClose?: () => void }} Props */

const t = texts("settings");

export const PERCENT = /** @type {const} */ ({ kind: "percent", places: 4, max: "99.9999" });
const NO_TAX = "none";

export const readPresets = () => call("GET", "/shop/presets");
export const deviceTimezone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @param {string} code */
export const nameOfCurrency = (code) => `${code} – ${new Intl.DisplayNames(language, { type: "currency" }).of(code)}`;

/** @param {string} zone */
export const nameOfZone = (zone) => zone.replaceAll("_", " ");

/** @param {(string | null | undefined)[]} values @param {(value: string) => string} name */
const optionsOf = (values, name) =>
  [...new Set(values)]
    .flatMap((value) => (value ? [[value, name(value)]] : []))
    .sort((one, other) => one[1].localeCompare(other[1], language));

/** @param {Shop} shop @param {Schema<"Country">[]} countries */
export function regionFields(shop, countries) {
  const currencies = optionsOf([shop.currency, ...countries.map((one) => one.currency)], nameOfCurrency);
  const zones = [shop.timezone, deviceTimezone(), "UTC", ...countries.flatMap((one) => one.timezones)];
  const isSet = shop.timezone_source === "SETTING";
  const select = /** @type {const} */ ({ kind: "select", required: true });
  return [
    h(Field, {
      ...select,
      name: "currency",
      label: t("currency"),
      hint: t(`currency_${shop.currency_fixed_by ?? "OPEN"}`),
      options: currencies,
      disabled: Boolean(shop.currency_fixed_by),
    }),
    h(Field, {
      ...select,
      name: "timezone",
      label: t("shop_timezone"),
      hint: t(isSet ? "timezone_SETTING" : "timezone_CHOICE"),
      options: optionsOf(zones, nameOfZone),
      disabled: isSet,
    }),
  ];
}

/** Return the values that a country proposes. What the shop has decided stays. @param {Shop} shop @param {Schema<"Country">} [country] */
function proposalsOf(shop, country) {
  const zones = country?.timezones ?? [];
  const zone = zones.length === 1 ? zones[0] : zones.find((one) => one === deviceTimezone());
  return {
    country: country?.country,
    currency: shop.currency_fixed_by ? shop.currency : country?.currency,
    timezone: shop.timezone_source === "DEFAULT" ? zone : shop.timezone,
    preset: country?.preset,
    percent: decimalInput(country?.percent),
    cash_step: decimalInput(shop.cash_step ?? country?.cash_step),
  };
}

/** @param {Props} props */
export const Opening = (props) => loaded(useLoad(readPresets, []), (offered) => h(OpeningForm, { ...props, offered }));

/** @param {Props & { offered: Schema<"Presets"> }} props */
function OpeningForm({ shop, onClose, offered: { presets, countries, shop_name } }) {
  /** @param {string | null} code */
  const countryOf = (code) => countries.find((one) => one.country === code);
  const likely = countryOf(shop.country) ?? countries.find((one) => one.timezones.includes(deviceTimezone()));
  const form = useForm({ ...shop, ...proposalsOf(shop, likely), name: shop.name ?? shop_name, till: t("first_till") });
  const needsTaxes = shop.taxes.length === 0;
  const preset = needsTaxes ? presets.find((one) => one.preset === form.values.preset) : undefined;
  /** @param {Values} values */
  async function onSubmit(values) {
    const names = ["name", ...ADDRESS, "tax_number", "currency", "timezone"];
    const body = {
      ...Object.fromEntries(names.map((name) => [name, values[name]])),
      cash_step: Number(values.cash_step) ? values.cash_step : null,
      ...(preset && { preset: values.preset }),
      ...(preset?.needs_percent && { percent: values.percent }),
      ...(shop.tills.length === 0 && { tills: [{ till: "front", name: values.till }] }),
      language: shop.name ? shop.language : /** @type {Shop["language"]} */ (language),
    };
    await call("PATCH", "/shop", { body, version: shop.version }).finally(loadShop);
    onClose?.();
  }
  /** @param {{ currentTarget: HTMLSelectElement }} event */
  const onInput = (event) => form.set(proposalsOf(shop, countryOf(event.currentTarget.value)));
  const taxes = [
    ...presets.map((one) => [one.preset, language === "fr" ? one.name_fr : one.name]),
    [NO_TAX, t("no_tax")],
  ];
  const hint = preset && `${t(preset.settings.prices_include_tax ? "with_tax" : "without_tax")}. ${t("check_rates")}`;
  return h(
    Form,
    { form, submit: t("open"), onSubmit, onCancel: onClose },
    h(
      "div",
      { class: "columns" },
      countryField(countries, { required: true, onInput }),
      h(Field, { name: "name", label: t("name"), required: true, maxLength: 200 }),
      addressFields(Boolean(form.values.street)),
      regionFields(shop, countries),
      needsTaxes &&
        h(Field, { name: "preset", label: t("taxes"), hint, kind: "select", required: true, options: taxes }),
      preset?.needs_percent && h(Field, { name: "percent", label: t("percent"), required: true, ...PERCENT }),
      h(Field, { name: "cash_step", label: t("coin"), hint: t("coin_hint"), kind: "money", max: 1000 }),
      taxNumberField(),
      shop.tills.length === 0 && h(Field, { name: "till", label: t("till_name"), required: true, maxLength: 64 }),
    ),
  );
}

export const taxNumberField = () =>
  h(Field, { name: "tax_number", label: texts("invoices")("tax_number"), hint: t("for_invoices"), maxLength: 40 });
