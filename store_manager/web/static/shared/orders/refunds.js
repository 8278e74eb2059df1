// What a return or a cancellation pays back, and how. The page says it before it asks the store, so the arithmetic is
// that of `services/orders/refunds.py` and `money_taken.py`. Amounts are in minor units, before cash rounding.

import { min, sum, toUnits } from "../amounts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Order">} Order */
/** @typedef {Schema<"OrderLine">} Line */
/** @typedef {{ line: Line, quantity: number }} Units */

const POINTS = "STORE_POINTS";
const ACCOUNT = "STORE_ACCOUNT";

/** A sold gift card has a product id of zeros. It is paid out by its balance, never returned. @param {Line} line */
export const isGiftCard = (line) => /^[0-]+$/.test(line.product_id);

/** @param {Line} line */
export const unitsToHandOver = (line) => line.quantity - line.handed_over - line.given_up;

/** @param {Line} line */
export const unitsToReturn = (line) => (isGiftCard(line) ? 0 : line.handed_over - line.returned);

/** Return a line of packs as one that counts the units of its base product. @param {Line} line @returns {Line} */
export function inUnits(line) {
  const { pack_of, pack_units: size, quantity, handed_over, given_up, returned_units: returned } = line;
  if (!size || !pack_of || pack_of === line.product_id) {
    return line;
  }
  const counts = { quantity: quantity * size, handed_over: handed_over * size, given_up: given_up * size, returned };
  return { ...line, ...counts, product_id: pack_of };
}

/** Count chosen packs in their units, because single ones may have come back. @param {Units} units @returns {Units} */
export const unpacked = ({ line, quantity }) => ({
  line: inUnits(line),
  quantity: quantity * (inUnits(line) === line ? 1 : (line.pack_units ?? 1)),
});

/** Return `part` / `of` of an amount, rounded half up. @param {bigint} whole @param {bigint | number} part @param {bigint | number} of */
const shareOf = (whole, part, of) => (2n * whole * BigInt(part) + BigInt(of)) / (2n * BigInt(of));

/** @param {bigint} one @param {bigint} other */
const max = (one, other) => -min(-one, -other);

/** Return the part of a line's amount that was not refunded. @param {Line} line @param {number} places */
const unrefunded = (line, places) =>
  isGiftCard(line) ? 0n : toUnits(line.payable, places) - toUnits(line.refunded, places);

/** Return the most that a refund without units can pay back. @param {Order} order @param {number} places */
export const refundable = (order, places) =>
  moneyFor(order, sum(order.lines.map((line) => unrefunded(line, places))), places);

/** Return the refund for some units of an order. @param {Order} order @param {Units[]} chosen @param {number} places */
export function refundFor(order, chosen, places) {
  const refunds = chosen.map(unpacked).map(({ line, quantity }) => {
    const before = line.returned + line.given_up;
    const taxes = order.prices_include_tax ? [] : line.taxes.map((tax) => toUnits(tax.amount, places));
    const parts = [toUnits(line.payable, places) - sum(taxes), ...taxes];
    const increase = sum(
      parts.map((whole) => shareOf(whole, before + quantity, line.quantity) - shareOf(whole, before, line.quantity)),
    );
    return min(max(increase - refundedEarly(order, { line, quantity }, places), 0n), unrefunded(line, places));
  });
  return chosen.length > 0 ? moneyFor(order, sum(refunds), places) : 0n;
}

/** Return what refunds without units have already paid for some units. @param {Order} order @param {Units} units @param {number} places */
function refundedEarly({ returns }, { line, quantity }, places) {
  let [kept, early] = [line.quantity, 0n];
  for (const item of returns.flatMap((one) => one.items).filter((one) => one.line === line.line)) {
    const units = (item.quantity ?? 0) * (item.product_id === line.pack_of ? 1 : (line.pack_units ?? 1));
    early += units ? -shareOf(early, units, kept) : toUnits(item.refund, places);
    kept -= units;
  }
  return shareOf(early, quantity, kept);
}

/** Tell whether an offline till may have taken other money than the total. @param {Order} order */
const differsFromTotal = ({ flags }) => flags.some(({ kind }) => kind === "TOTAL" || kind === "CARD");

/** Return the share of the money that was really taken for an amount. @param {Order} order @param {bigint} amount @param {number} places */
function moneyFor(order, amount, places) {
  if (!differsFromTotal(order)) {
    return amount;
  }
  const cards = sum(order.lines.filter(isGiftCard).map((line) => toUnits(line.total, places)));
  const goods = toUnits(order.paid, places) - toUnits(order.paid_back, places) - cards;
  const left = sum(moneyLeft(order, places).map((one) => one.money));
  const money = max(max(left - cards, min(left, goods)), 0n);
  return amount >= goods ? money : shareOf(money, amount, goods);
}

/**
 * Return the excess of a voucher in an entry, as `services/money/excess.py` does. A correction can take it off.
 * @param {Order} order @param {Schema<"OrderEntry">} entry @param {number} places
 */
export function excessIn({ entries, flags }, entry, places) {
  if (!hasFaceValue(entry)) {
    return 0n;
  }
  const payment = entries.find(({ number }) => number === (entry.payment ?? entry.number)) ?? entry;
  const payments = entries.filter((one) => one.kind === "PAYMENT");
  const taken = sum(payments.map((one) => toUnits(one.amount, places) + toUnits(one.rounding, places)));
  const charged = flags.find((flag) => flag.kind === "TOTAL")?.actual;
  // What an offline till charged beyond the payment's amount is in its rounding too.
  let difference = flags.some(({ kind }) => kind === "TOTAL" || kind === "CARD")
    ? toUnits(payment.rounding, places)
    : 0n;
  if (hasFaceValue(payment)) {
    difference = charged ? difference - (taken - toUnits(charged, places)) : 0n;
  }
  return toUnits(entry.rounding, places) + (Number(entry.tendered) < 0 ? difference : -difference);
}

/** @param {Schema<"OrderEntry">} entry */
const hasFaceValue = ({ tendered, method }) => Boolean(tendered) && method?.trim().toUpperCase() !== "CASH";

/** Return the payment of 0 that made an order paid, once its deposits covered its new total. @param {Order} order */
export const zeroPayment = ({ entries, received_at }) =>
  entries.find((one) => one.kind === "PAYMENT" && one.number > 1 && !Number(one.amount) && !received_at);

/** Return the refunds of what the deposits had beyond that total. They are no return. @param {Order} order */
export const excessDepositRefunds = (order) =>
  order.entries.slice(0, zeroPayment(order)?.number ?? 0).filter((one) => one.kind === "REFUND");

/** Return the payments and refunds that have moved money, each as after its last correction. @param {Order} order */
export const correctedEntries = (order) =>
  order.entries
    .filter((entry) => entry.kind !== "CORRECTION" && entry !== zeroPayment(order))
    .map((entry) => {
      const correction = order.entries
        .filter((one) => one.kind === "CORRECTION" && one.payment === entry.number)
        .at(-1);
      const { method, reference, changes_card, rounding, tendered } = correction ?? entry;
      const money = entry.kind === "PAYMENT" && { rounding, tendered };
      return { ...entry, method, reference, changes_card, ...money };
    });

/** Return the money that each payment can still give back: points, the account, then the newest. @param {Order} order @param {number} places */
function moneyLeft(order, places) {
  const differs = differsFromTotal(order);
  /** @param {Schema<"OrderEntry">} entry */
  const moneyOf = ({ amount, rounding }) => toUnits(amount, places) + (differs ? toUnits(rounding, places) : 0n);
  const payments = correctedEntries(order).filter((entry) => entry.kind === "PAYMENT");
  /** @param {(typeof payments)[number]} one */
  const rank = (one) => (one.changes_card ? [ACCOUNT, POINTS].indexOf(one.method ?? "") : -1);
  payments.reverse().sort((one, other) => rank(other) - rank(one));
  return payments.map((payment) => {
    const refunds = order.entries.filter((one) => one.kind === "REFUND" && one.payment === payment.number);
    const claimsCard = /^(unverified)?(giftcard|storecredit|storepoints)$/i.test(
      payment.method?.replace(/[\W_]/g, "") ?? "",
    );
    const isUncovered = differs && (claimsCard || payment.method === `UNVERIFIED_${ACCOUNT}`) && !payment.changes_card;
    const taken = moneyOf(payment) - (differs ? excessIn(order, payment, places) : 0n);
    return { method: payment.method, money: isUncovered ? 0n : taken - sum(refunds.map(moneyOf)) };
  });
}

/**
 * Return how much of a refund goes back by each method. It goes to the payments, points and newest first.
 * @param {Order} order @param {bigint} refund @param {number} places
 * @param {bigint} [credit] What an exchange takes from the payments before the refund.
 */
export function splitByMethod(order, refund, places, credit = 0n) {
  /** @type {Map<string | null, bigint>} */
  const parts = new Map();
  let [left, creditLeft] = [refund, credit];
  for (const { method, money } of moneyLeft(order, places).filter((one) => one.money > 0n)) {
    const credited = min(creditLeft, money);
    creditLeft -= credited;
    const part = min(left, money - credited);
    if (part) {
      parts.set(method, (parts.get(method) ?? 0n) + part);
      left -= part;
    }
  }
  return parts;
}

/** Move the parts of a refund to one method. Points and the account never leave as money. @param {Map<string | null, bigint>} parts @param {bigint} refund @param {string} method */
export function redirect(parts, refund, method) {
  const redirected = new Map([POINTS, ACCOUNT].map((kept) => [kept, parts.get(kept) ?? 0n]));
  redirected.set(method, refund - sum([...redirected.values()]));
  return new Map([...redirected].filter(([, part]) => part > 0n));
}
