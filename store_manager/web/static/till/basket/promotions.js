// What promotions take off a basket, in minor units. It is the same as in `services/shop/savings.py`, which has the
// rules; a test compares the two.

import { max, sum, toDecimal, toUnits } from "../../shared/amounts.js";
import { namesOf, OF_GOODS } from "../../shared/facets.js";
import { identityOf, identityOfCategory } from "../../shared/identities.js";
import { choose } from "./best-offers.js";
import { Budget, compare, countForSteps, listContenders, matching, saveByStep } from "./contenders.js";
import { divide, HUNDRED_PERCENT, rateOf } from "./shares.js";

/**
 * @typedef {{product_id: string, category?: string | null, brand?: string | null, tags?: string[] | null, family?: string | null, unit?: string | null, pack_of?: string | null | undefined}} Goods
 * @typedef {{categories: string[], brands?: string[], tags?: string[], families: string[], products: string[]}} Named
 *   What an older till has stored lacks `brands` and `tags`.
 *
 * @typedef {object} Terms
 * @property {string} promotion_id
 * @property {string} name
 * @property {string} kind
 * @property {number | null} percent
 * @property {string | null} amount
 * @property {string | null} price
 * @property {string | null} minimum
 * @property {number | null} discounted
 * @property {(Named & {count: number})[]} parts
 * @property {string | null} starts_at
 * @property {string | null} ends_at
 * @property {string[]} locations
 * @property {string | null} code
 * @property {string | null} [exclusion_group]
 * @property {string | null} [barcode] Only a kit has one.
 * @property {string[]} [customer_groups]
 * @property {{from: number, percent: number | null, price: string | null}[]} [steps]
 * @typedef {Named & Terms} Promotion As `GET /promotions` has it.
 *
 * @typedef {{from: bigint, rate: bigint, price: bigint | null}} Step
 *
 * @typedef {object} Offer A promotion in the form for computing. Its `parts` have one entry unless it is a group.
 * @property {Promotion} promotion
 * @property {bigint} rate
 * @property {bigint | null} amount
 * @property {bigint | null} price
 * @property {bigint} minimum
 * @property {string | null} exclusionGroup
 * @property {number} kitPieces 0 unless it is a kit.
 * @property {{count: bigint, keys: Set<string>}[]} parts
 * @property {string[]} customerGroups Without any, it is for everybody.
 * @property {Step[]} steps
 *
 * @typedef {{promotionId: string, name: string, code: string | null, amount: bigint, lines: bigint[], units?: bigint[], offer?: Offer}} Saving
 *   `units` has how many units of each line the offer has taken. A saving that a quote has fixed has no `offer`.
 * @typedef {{at: number | Date, location: string}} Occasion
 * @typedef {import("./contenders.js").Row} Row
 */

/** @type {WeakMap<Promotion, Offer>} */
const prepared = new WeakMap();
/** Each scan prices all lines again, and normalizing their names is the slowest part. @type {WeakMap<Goods, string[]>} */
const keysOfGoods = new WeakMap();

/** Return the compared forms of the goods that a promotion or a part names. @param {Named} named */
export const keysOf = (named) => [
  ...OF_GOODS.flatMap(([facet, list]) => (named[list] ?? []).map((name) => facet[0] + identityOfCategory(name))),
  ...named.families.map((name) => `f${identityOf(name)}`),
  ...named.products.map((id) => `p${id}`),
];

/** Return the compared forms of what a product belongs to. @param {Goods} product */
export function keysOfProduct(product) {
  const keys =
    keysOfGoods.get(product) ??
    keysOf({
      categories: namesOf("category", product),
      brands: namesOf("brand", product),
      tags: namesOf("tag", product),
      families: product.family ? [product.family] : [],
      products: [product.product_id],
    });
  keysOfGoods.set(product, keys);
  return keys;
}

/** @param {string} typed */
const cleanCode = (typed) => identityOfCategory(typed).replaceAll(" ", "");

/**
 * @param {Promotion} promotion
 * @param {number} places
 * @returns {Offer}
 */
function prepare(promotion, places) {
  const units = (/** @type {string | null} */ amount) => (amount ? toUnits(amount, places) : null);
  const parts = promotion.kind === "group" ? promotion.parts : [{ ...promotion, count: 1 }];
  const offer = {
    promotion,
    rate: rateOf(String(promotion.percent ?? 0)),
    amount: units(promotion.amount),
    price: units(promotion.price),
    minimum: units(promotion.minimum) ?? 0n,
    exclusionGroup: promotion.exclusion_group ? identityOfCategory(promotion.exclusion_group) : null,
    kitPieces: promotion.barcode ? parts.reduce((pieces, part) => pieces + part.count, 0) : 0,
    parts: parts.map((part) => ({ count: BigInt(part.count), keys: new Set(keysOf(part)) })),
    customerGroups: (promotion.customer_groups ?? []).map(identityOfCategory),
    steps: (promotion.steps ?? []).map((step) => ({
      from: BigInt(step.from),
      rate: rateOf(String(step.percent ?? 0)),
      price: units(step.price),
    })),
  };
  prepared.set(promotion, offer);
  return offer;
}

/**
 * Return why a promotion does not apply, or null if it does.
 * @param {Promotion} promotion
 * @param {Occasion} occasion
 */
export function problemOf({ starts_at, ends_at, locations }, { at, location }) {
  if (ends_at && Date.parse(ends_at) <= Number(at)) {
    return "ended";
  }
  if (starts_at && Number(at) < Date.parse(starts_at)) {
    return "scheduled";
  }
  return locations.length > 0 && !locations.includes(location) ? "elsewhere" : null;
}

/**
 * Return the promotions that apply at a time and location, with these codes, for a customer of this group.
 * @param {Promotion[]} promotions
 * @param {Occasion & {codes?: string[] | undefined, customerGroup?: string | null | undefined, places: number}} occasion
 */
export function offersOf(promotions, occasion) {
  const codes = (occasion.codes ?? []).map(cleanCode);
  const group = occasion.customerGroup ? identityOfCategory(occasion.customerGroup) : null;
  return promotions
    .filter((one) => (!one.code || codes.includes(one.code)) && !problemOf(one, occasion))
    .map((one) => prepared.get(one) ?? prepare(one, occasion.places))
    .filter(({ customerGroups }) => customerGroups.length === 0 || customerGroups.some((one) => one === group));
}

/**
 * Return a typed code in its stored form, and why it can't be used, if it can't.
 * @param {Promotion[]} promotions
 * @param {string} typed
 * @param {Occasion} occasion
 * @returns {{code: string, problem: "unknown" | "ended" | "scheduled" | "elsewhere" | null}}
 */
export function checkCode(promotions, typed, occasion) {
  const code = cleanCode(typed);
  const problems = promotions.filter((one) => one.code === code).map((one) => problemOf(one, occasion));
  return { code, problem: problems.includes(null) ? null : (problems.at(-1) ?? "unknown") };
}

/**
 * Return the nearest step that would make the pieces of a line cheaper than they are, and the pieces that it lacks.
 * @param {import("./pricing.js").Line[]} lines
 * @param {Offer[]} offers
 * @param {number} index
 * @param {bigint} saved What the line saves now.
 */
export function findNextStep(lines, offers, index, saved) {
  const tiers = offers.filter(({ steps }) => steps.some(({ from }) => from > 1n));
  const rows = tiers.length > 0 ? listRows(lines) : [];
  const row = rows.find((one) => one.number === index);
  if (!row?.isPiece) {
    return undefined;
  }
  const ahead = tiers
    .filter(({ parts }) => matching([row], parts[0].keys).length > 0)
    .flatMap((offer) => {
      const { keys } = offer.parts[0];
      const pieces = countForSteps(matching(rows, keys), keys);
      return offer.steps.map((step) => ({
        step,
        missing: Number(step.from - pieces),
        saving: divide(saveByStep(offer, step, row) * row.units, HUNDRED_PERCENT),
      }));
    })
    .filter(({ missing, saving }) => missing > 0 && saving > saved);
  return ahead.sort((one, other) => one.missing - other.missing || Number(other.saving - one.saving))[0];
}

/**
 * @param {import("./pricing.js").Line} line
 * @param {number} number
 * @returns {Row[]}
 */
function rowsOf({ product, quantity: sold, unitPrice, regularPrice = 0n, pricePer: per = 1 }, number) {
  if (!product || !sold) {
    return [];
  }
  const { product_id, unit, pack_of } = product;
  const keys = keysOfProduct(product);
  const isPiece = !unit && per === 1;
  const quantity = BigInt(sold);
  const pricePer = BigInt(per);
  const ofUnit = (/** @type {bigint} */ price) => (isPiece ? price : divide(price * quantity, pricePer));
  const goods = { keys, product: `p${product_id}`, isPiece, isPack: Boolean(pack_of) };
  const prices = { price: ofUnit(unitPrice), regularPrice: ofUnit(max(unitPrice, regularPrice)) };
  return [{ number, index: 0, ...goods, quantity, pricePer, units: isPiece ? quantity : 1n, ...prices }];
}

/**
 * Return the rows of a basket: the dearest first, and then by their product's id. So the order of lines never counts.
 * @param {import("./pricing.js").Line[]} lines
 */
function listRows(lines) {
  const rows = lines.flatMap(rowsOf);
  rows.sort(
    (one, other) =>
      compare(other.price, one.price) || compare(one.product, other.product) || compare(one.quantity, other.quantity),
  );
  for (const [index, row] of rows.entries()) {
    row.index = index;
  }
  return rows;
}

/**
 * Return what each offer takes off each line, for those that save something, in their order.
 * @param {import("./pricing.js").Line[]} lines
 * @param {Offer[]} offers
 * @param {(savings: Saving[]) => bigint} [totalWith] What the customer pays with some savings. It is needed only if
 *   discounts or taxes make a saving worth more on one line than on another.
 * @returns {Saving[]}
 */
export function savingsOf(lines, offers, totalWith, budget = new Budget()) {
  const rows = offers.length > 0 ? listRows(lines) : [];
  const contenders = listContenders(rows, offers, budget);
  if (contenders.length === 0) {
    return [];
  }

  /** @param {Map<Row, bigint>} byRow */
  function byLine(byRow) {
    const values = lines.map(() => 0n);
    for (const [row, value] of byRow) {
      values[row.number] = value;
    }
    return values;
  }

  /** @param {import("./saving-plans.js").Plan} plan */
  function savingsOfPlan({ awards }) {
    const savings = awards.map(({ contender: { offer }, amounts, units }) => {
      const { promotion_id: promotionId, name, code } = offer.promotion;
      const amount = sum([...amounts.values()]);
      return { promotionId, name, code, amount, lines: byLine(amounts), units: byLine(units), offer };
    });
    return savings.sort((one, other) => offers.indexOf(one.offer) - offers.indexOf(other.offer));
  }

  return savingsOfPlan(choose(rows, contenders, budget, totalWith && ((plan) => totalWith(savingsOfPlan(plan)))));
}

/**
 * Return the `savings` of an offline sale.
 * @param {Saving[]} savings
 * @param {number} places
 */
export const savingsToSend = (savings, places) =>
  savings.flatMap(({ promotionId, name, lines }) =>
    lines.flatMap((amount, line) =>
      amount ? [{ promotion_id: promotionId, name, line, amount: toDecimal(amount, places) }] : [],
    ),
  );
