// Amounts are decimal strings in the API, and whole minor units (`bigint`) while the till computes.

/**
 * Return a decimal string as a whole number of its last `places` digits: "12.5" with 2 places is 1250.
 * Throws if that would cut a digit off.
 * @param {string} decimal
 * @param {number} places
 */
export function toUnits(decimal, places) {
  const [whole = "", fraction = ""] = decimal.split(".");
  if (/[1-9]/.test(fraction.slice(places))) {
    throw new RangeError(`${decimal} has more than ${places} decimal places`);
  }
  return BigInt(whole + fraction.padEnd(places, "0").slice(0, places));
}

/**
 * The reverse of `toUnits`.
 * @param {bigint} units
 * @param {number} places
 */
export function toDecimal(units, places) {
  const digits = String(units < 0n ? -units : units).padStart(places + 1, "0");
  return (units < 0n ? "-" : "") + (places ? `${digits.slice(0, -places)}.${digits.slice(-places)}` : digits);
}

/** @param {bigint[]} values */
export const sum = (values) => values.reduce((total, value) => total + value, 0n);

/**
 * @param {bigint} one
 * @param {bigint} other
 */
// biome-ignore lint/complexity/useMathMinMax: Math.min takes no bigint
export const min = (one, other) => (one < other ? one : other);

/**
 * @param {bigint} one
 * @param {bigint} other
 */
// biome-ignore lint/complexity/useMathMinMax: Math.max takes no bigint
export const max = (one, other) => (one > other ? one : other);
