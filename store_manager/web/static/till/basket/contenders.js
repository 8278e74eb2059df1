// What each offer could take off each line of a basket. It is the same as in `services/shop/contenders.py`, step for
// step. An exact amount is not rounded yet: it is in minor units times `HUNDRED_PERCENT`.

import { max, min, sum } from "../../shared/amounts.js";
import { divide, HUNDRED_PERCENT } from "./shares.js";

/**
 * @import {Offer, Step} from "./promotions.js"
 *
 * @typedef {object} Row A line of goods. A weighed line is one unit at the price of the line.
 * @property {number} number That of its line.
 * @property {number} index Its place among the rows.
 * @property {string[]} keys
 * @property {string} product The key by which an offer names it.
 * @property {boolean} isPiece
 * @property {boolean} isPack
 * @property {bigint} quantity
 * @property {bigint} pricePer
 * @property {bigint} units
 * @property {bigint} price
 * @property {bigint} regularPrice
 *
 * @typedef {{pieces: bigint, reduced: bigint, rows: Row[]}} Slot A part of a group, whose cheapest pieces are `reduced`.
 *
 * @typedef {object} Contender An offer that could save something. A set of contenders is the sum of their `bit`.
 * @property {Offer} offer
 * @property {Row[]} rows
 * @property {bigint[]} values The exact saving on a unit of each row of the basket. For a group, an upper bound.
 * @property {bigint} rate A group with a set price reduces all its pieces by 100%, and then charges that price.
 * @property {Slot[]} slots
 * @property {bigint} bit
 */

const MAX_STEPS = 20_000;

/** The steps that a search has left. The server counts them alike, so both give up on the same baskets. */
export class Budget {
  left = MAX_STEPS;

  /** Count work that is done in any case. @param {number} steps */
  count(steps) {
    this.left -= steps;
  }

  /** Tell whether these steps are left, and count them if so. @param {number} steps */
  allows(steps) {
    if (steps > this.left) {
      return false;
    }
    this.count(steps);
    return true;
  }
}

/** For sorting. @template {bigint | string} T @param {T} one @param {T} other */
export const compare = (one, other) => Number(one > other) - Number(one < other);

/** @template T @param {T[]} items @param {(item: T) => number} countOf */
export const countAll = (items, countOf) => items.reduce((count, item) => count + countOf(item), 0);

/** Return what these rows cost without any offer. @param {Row[]} rows */
export const sumPrices = (rows) => sum(rows.map((row) => row.price * row.units));

/** @param {Row[]} rows */
export const sumUnits = (rows) => sum(rows.map((row) => row.units));

/** @param {Contender[]} contenders */
export const bitsOf = (contenders) => sum(contenders.map((one) => one.bit));

/** Return what a `spend` takes off goods that cost so much. @param {Offer} offer @param {bigint} spent */
export function saveOnSpent({ minimum, rate, amount }, spent) {
  if (spent < minimum) {
    return 0n;
  }
  return amount === null ? divide(spent * rate, HUNDRED_PERCENT) : min(amount, spent);
}

/** @param {Row[]} rows @param {Set<string>} keys */
export const matching = (rows, keys) =>
  keys.size ? rows.filter((row) => row.keys.some((key) => keys.has(key))) : rows;

/** Return what an amount per piece, or per unit of the price, makes for one unit of a row. @param {bigint} amount @param {Row} row */
const forUnit = (amount, row) => (row.isPiece ? amount : divide(amount * row.quantity, row.pricePer));

/** Count all pieces, and the weighed goods that are named, in the unit of their price. @param {Row[]} rows @param {Set<string>} named */
export function countForSteps(rows, named) {
  const weighed = rows.filter((row) => !row.isPiece && named.has(row.product));
  const common = [...new Set(weighed.map((row) => row.pricePer))].reduce((product, one) => product * one, 1n);
  const measured = sum(weighed.map((row) => (row.quantity * common) / row.pricePer)) / common;
  return sumUnits(rows.filter((row) => row.isPiece)) + measured;
}

/**
 * Return the exact saving of a reached step on a unit of a row. A customer group's percent starts from the regular
 * price. Only goods that the offer names get a price if they are packs, and more than a percent from 1 if weighed.
 * @param {Offer} offer @param {Step} step @param {Row} row
 */
export function saveByStep({ parts, customerGroups }, { from, rate, price }, row) {
  const isNamed = parts[0].keys.has(row.product);
  if (price !== null) {
    const takesPrice = isNamed || (row.isPiece && !row.isPack);
    return takesPrice ? max(row.price - forUnit(price, row), 0n) * HUNDRED_PERCENT : 0n;
  }
  if (from > 1n && !row.isPiece && !isNamed) {
    return 0n;
  }
  const start = customerGroups.length > 0 ? row.regularPrice : row.price;
  return max(row.price * HUNDRED_PERCENT - start * (HUNDRED_PERCENT - rate), 0n);
}

/** @typedef {(offer: Offer, covered: Row[][], values: bigint[]) => Partial<Contender> | null} Weigh It sets `values`. */

/** A percent is for all goods. An amount is for pieces, and for weighed goods that the offer names. @type {Weigh} */
function weighEach({ parts, rate, amount }, [rows], values) {
  for (const row of rows) {
    if (amount === null) {
      values[row.index] = row.price * rate;
    } else if (row.isPiece || parts[0].keys.has(row.product)) {
      values[row.index] = min(forUnit(amount, row), row.price) * HUNDRED_PERCENT;
    }
  }
  return values.some(Boolean) ? {} : null;
}

/** @type {Weigh} */
function weighTiers(offer, [rows], values) {
  const counted = max(countForSteps(rows, offer.parts[0].keys), 1n);
  for (const step of offer.steps.filter(({ from }) => from <= counted)) {
    for (const row of rows) {
      values[row.index] = max(values[row.index], saveByStep(offer, step, row));
    }
  }
  return values.some(Boolean) ? {} : null;
}

/** @type {Weigh} */
function weighGroup(offer, covered, values) {
  const slots = listSlots(offer, covered);
  if (slots.some((slot) => sumUnits(slot.rows) < slot.pieces)) {
    return null;
  }
  const rate = offer.price === null ? offer.rate : HUNDRED_PERCENT;
  const charged = ((offer.price ?? 0n) * HUNDRED_PERCENT) / sum(slots.map((slot) => slot.pieces));
  for (const { pieces, reduced, rows } of slots) {
    const meanRate = (rate * reduced + pieces - 1n) / pieces;
    for (const row of rows) {
      values[row.index] = max(values[row.index], row.price * meanRate - charged);
    }
  }
  const rows = slots.length === 1 ? slots[0].rows : [...new Set(slots.flatMap((slot) => slot.rows))];
  return values.some(Boolean) ? { rows, rate, slots } : null;
}

/** Return the parts of a group. Neighbours that take the same rows become one. @param {Offer} offer @param {Row[][]} covered */
function listSlots({ parts, price, promotion }, covered) {
  /** @type {Slot[]} */
  const slots = [];
  let paid = price === null ? sum(parts.map((part) => part.count)) - BigInt(promotion.discounted ?? 0) : 0n;
  for (const [place, { count, keys }] of parts.entries()) {
    const rows = covered[place].filter(
      (row) => row.isPiece && (price === null || !row.isPack || keys.has(row.product)),
    );
    const reduced = max(count - paid, 0n);
    paid = max(paid - count, 0n);
    const former = slots.at(-1);
    if (former?.rows.length === rows.length && rows.every((row, at) => row === former.rows[at])) {
      former.pieces += count;
      former.reduced += reduced;
    } else {
      slots.push({ pieces: count, reduced, rows });
    }
  }
  return slots;
}

/** @type {Weigh} */
const weighSpend = (offer, [rows]) => (saveOnSpent(offer, sumPrices(rows)) ? { values: [] } : null);

/** @type {Record<string, Weigh>} */
const WEIGH = { each: weighEach, tiers: weighTiers, group: weighGroup, spend: weighSpend };

/** Return the offers that could save something, by their id. @param {Row[]} rows @param {Offer[]} offers @param {Budget} budget */
export function listContenders(rows, offers, budget) {
  /** @type {Contender[]} */
  const contenders = [];
  for (const offer of offers) {
    const covered = offer.parts.map((part) => matching(rows, part.keys));
    const values = rows.map(() => 0n);
    const found = covered.every((some) => some.length > 0) && WEIGH[offer.promotion.kind]?.(offer, covered, values);
    if (found) {
      budget.count(Math.floor(countAll(covered, (some) => some.length) / 3));
      contenders.push({ offer, rows: covered[0], values, rate: offer.rate, slots: [], bit: 0n, ...found });
    }
  }
  contenders.sort((one, other) => compare(one.offer.promotion.promotion_id, other.offer.promotion.promotion_id));
  for (const [place, contender] of contenders.entries()) {
    contender.bit = 1n << BigInt(place);
  }
  return contenders;
}
