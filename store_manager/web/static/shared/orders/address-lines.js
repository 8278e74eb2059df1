// How a delivery address is written on a screen, and which one a customer's details suggest.

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"OrderAddressNew">} Address */

const PARTS = /** @type {const} */ (["name", "street", "postcode", "city", "province", "country", "phone"]);

/** Return only the parts of an address, as of a customer or a form. @param {Record<string, any>} source */
export const pickAddress = (source) =>
  /** @type {Address} */ (Object.fromEntries(PARTS.map((part) => [part, source[part] || null])));

/** Return the lines, with the recipient first. Only a country other than `home` is named. @param {Address} address @param {string | null | undefined} home @param {string} language */
export function listAddressLines({ name, street, postcode, city, province, country, phone }, home, language) {
  const place = province ? [city, province, postcode] : [postcode, city];
  const abroad = country && country !== home && new Intl.DisplayNames(language, { type: "region" }).of(country);
  return [name, street, place.filter(Boolean).join(" "), abroad, phone].flatMap((line) => line || []);
}
