// Names for people of the tills and tax classes that the API calls by their codes.

import { number, today } from "./formats.js";
import { shop } from "./session.js";
import { language, texts } from "./texts.js";

/** @import { Schema } from "./api.js" */

const t = texts("settings");

/** @param {string} code */
export const tillName = (code) => shop()?.tills.find((one) => one.till === code)?.name || code;

/** @param {Schema<"ShopTax">} tax */
export const nameOfTax = (tax) => (language === "fr" && tax.name_fr) || tax.name || tax.code;

/** Return a class with today's rates, such as "reduced (GST 5%)". @param {Schema<"ShopTaxClass">} taxClass */
export function taxClassName({ name, taxes }) {
  const charged = (shop()?.taxes ?? [])
    .filter((tax) => taxes.includes(tax.code))
    .flatMap((tax) => {
      const begun = tax.rates.filter((rate) => (rate.from ?? "") <= today());
      const rate = begun.sort((one, other) => (one.from ?? "").localeCompare(other.from ?? "")).at(-1);
      return rate ? [`${nameOfTax(tax)} ${t("rate", { percent: number(rate.percent, 4) })}`] : [];
    });
  return `${name} (${charged.join(" + ") || t("no_tax")})`;
}
