// Compares the clock and the time zone of a device with the shop's.

const MINUTE_MS = 60_000;
const MAX_CLOCK_ERROR_MS = 2 * MINUTE_MS;

/** @param {number} moment @param {string} timeZone */
const wallTime = (moment, timeZone) =>
  new Intl.DateTimeFormat("en", { timeZone, dateStyle: "short", timeStyle: "short" }).format(moment);

/**
 * Return a warning for each difference: the name of its text, and its values. Two zones that show the same time now
 * do not differ.
 * @param {{ now: number, timezone: string }} device @param {{ now: number, timezone: string }} shop
 * @returns {[string, Record<string, string | number>][]}
 */
export function compareWithShop(device, shop) {
  /** @type {[string, Record<string, string | number>][]} */
  const warnings = [];
  if (wallTime(shop.now, device.timezone) !== wallTime(shop.now, shop.timezone)) {
    warnings.push(["other_timezone", { device: device.timezone, shop: shop.timezone }]);
  }
  const errorMs = device.now - shop.now;
  if (Math.abs(errorMs) >= MAX_CLOCK_ERROR_MS) {
    warnings.push([
      errorMs > 0 ? "clock_ahead" : "clock_behind",
      { minutes: Math.round(Math.abs(errorMs) / MINUTE_MS) },
    ]);
  }
  return warnings;
}
