// Adds up and writes amounts. The API answers them as decimal strings; they are added as whole numbers, exactly.

import { language } from "../ring/texts.js";

const placesOf = (amount) => amount.split(".")[1]?.length ?? 0;
const toUnits = (amount) => BigInt(amount.replace(".", ""));

function toAmount(units, places) {
  const digits = String(units).padStart(places + 1, "0");
  return places ? `${digits.slice(0, -places)}.${digits.slice(-places)}` : digits;
}

/** Return what a product costs now: its sale price while the sale lasts. */
export function priceOf({ price, sale_price, sale_from, sale_until }) {
  const hasBegun = sale_price && (!sale_from || Date.parse(sale_from) <= Date.now());
  return hasBegun && (!sale_until || Date.now() < Date.parse(sale_until)) ? sale_price : price;
}

/** Return what these lines cost together, each with `price` and `quantity`. */
export function totalOf(lines) {
  const places = Math.max(0, ...lines.map((line) => placesOf(line.price)));
  const units = lines.map(
    ({ price, quantity }) => toUnits(price) * 10n ** BigInt(places - placesOf(price)) * BigInt(quantity),
  );
  return toAmount(
    units.reduce((sum, one) => sum + one, 0n),
    places,
  );
}

/** Return an amount as people write it. */
export const money = (amount, currency) =>
  new Intl.NumberFormat(language, { style: "currency", currency, currencyDisplay: "narrowSymbol" }).format(amount);

/** Return what people hand over for this amount, as round sums, with the change for each. */
export function changeFor(amount) {
  const places = placesOf(amount);
  const due = toUnits(amount);
  const one = 10n ** BigInt(places);
  const given = [5n, 10n, 20n, 50n, 100n].map((note) => ((due + note * one - 1n) / (note * one)) * note * one);
  return [...new Set(given)]
    .filter((sum) => sum > due)
    .slice(0, 3)
    .map((sum) => ({ given: toAmount(sum, places), change: toAmount(sum - due, places) }));
}
