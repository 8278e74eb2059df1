// When a customer picks an order up. The API stores a moment, so the day's first minute stands for "any time that day".

import { date, dateTimeAt, fromShopClock, shopClock, timezoneOf } from "../../ui/formats.js";

const ANY_TIME = "00:00";

/** Return the day and the time at a location. Either may be "". @param {string | null | undefined} moment @param {string} location */
export function splitPickup(moment, location) {
  const [day, time] = moment ? shopClock(moment, timezoneOf(location)).split("T") : ["", ""];
  return { day, time: time === ANY_TIME ? "" : time };
}

/** Return the moment for the API, or "" without a day. @param {{ day?: string | null, time?: string | null }} typed @param {string} location */
export const joinPickup = ({ day, time }, location) =>
  day ? fromShopClock(`${day}T${time || ANY_TIME}`, timezoneOf(location)) : "";

/** @param {string} moment @param {string} location */
export function showPickup(moment, location) {
  const { day, time } = splitPickup(moment, location);
  return time ? dateTimeAt(moment, location) : date(day);
}

/** Tell whether the day of a pick-up is over at its location. @param {string | null | undefined} moment @param {string} location */
export function isOverdue(moment, location) {
  const today = shopClock(Date.now(), timezoneOf(location)).slice(0, 10);
  return Boolean(moment) && splitPickup(moment, location).day < today;
}
