// Which offers each unit of a basket can get, and what they then save. The rules are those of `offerings.py`,
// `group_prices.py` and `repricing.py` in `services/orders`.

import { sum, toUnits } from "../../shared/amounts.js";
import { identityOfCategory } from "../../shared/identities.js";
import { asOffer, findSavings } from "./barred-offers.js";
import { price } from "./pricing.js";
import { checkCode, keysOf, offersOf } from "./promotions.js";
import { promisedSavings } from "./quoted.js";
import { share } from "./shares.js";

/**
 * @import {Basket, Campaign, ChangedOrder, Line} from "./basket.js"
 * @import {Sale, Units} from "./barred-offers.js"
 * @import {Offer, Promotion, Saving} from "./promotions.js"
 * @import {QuotePromise} from "./quoted.js"
 */

/** Return a text that is the same for promotions that save alike. @param {Promotion} one */
const termsOf = (one) =>
  JSON.stringify([
    [one.promotion_id, one.kind, one.percent, one.amount, one.price, one.minimum, one.discounted, one.steps],
    [one.parts?.map((part) => [part.count, keysOf(part)]), keysOf(one), one.exclusion_group, Boolean(one.barcode)],
  ]);

/** @param {Promotion} promotion */
const isForGroups = ({ customer_groups }) => Boolean(customer_groups?.length);

/**
 * Return the ids of the promotions that are for this customer group, and not for everybody.
 * @param {string | null | undefined} customerGroup @param {Promotion[]} promotions Of several forms of one, the last counts.
 */
export function idsForGroup(customerGroup, promotions) {
  const newest = new Map(promotions.filter(isForGroups).map((one) => [one.promotion_id, one]));
  const wanted = customerGroup && identityOfCategory(customerGroup);
  return [...newest.values()]
    .filter((one) => one.customer_groups?.some((name) => identityOfCategory(name) === wanted))
    .map((one) => one.promotion_id);
}

/** Tell whether further units may join a line of an order. @param {ChangedOrder} order @param {Line} line */
export const takesMore = ({ groupOffers: present = [] }, { groupOffers: own = present }) =>
  own.length === present.length && own.every((id) => present.includes(id));

/**
 * Return the offers that some unit may get. The first `todays` of them run now, and `isQuoted` tells those of the quote.
 * @param {Basket} basket @param {Campaign | undefined} campaign @param {QuotePromise | undefined} promise @param {number} places
 */
export function offeringOf({ lines, codes: typed = [], customer, order }, campaign, promise, places) {
  const all = campaign?.promotions ?? [];
  const ofQuote = promise?.promotions ?? [];
  const codes = typed.filter((code) => campaign && !checkCode(all, code, campaign).problem);
  const present = order ? (order.groupOffers ?? []) : idsForGroup(customer?.customer_group, [...ofQuote, ...all]);
  const forSomeLine = new Set([...present, ...lines.flatMap((line) => line.groupOffers ?? [])]);
  const unlocked = [...codes, ...ofQuote.flatMap(({ code }) => code ?? [])];
  /** @param {Promotion} one */
  const offerNow = (one) =>
    campaign && (!isForGroups(one) || forSomeLine.has(one.promotion_id))
      ? offersOf([one], { ...campaign, codes: unlocked, customerGroup: one.customer_groups?.[0], places })
      : [];
  const quotedTerms = new Map(ofQuote.map((one) => [one.promotion_id, termsOf(one)]));
  const isQuoted = (/** @type {Promotion} */ one) =>
    quotedTerms.has(one.promotion_id) && quotedTerms.get(one.promotion_id) === termsOf(one);
  // A basket gets an offer from a minimum spend once: in the quote's form.
  const todays = all
    .filter((one) => one.kind !== "spend" || !quotedTerms.has(one.promotion_id) || isQuoted(one))
    .flatMap(offerNow);
  const running = new Set(
    todays.filter(({ promotion }) => isQuoted(promotion)).map((one) => one.promotion.promotion_id),
  );
  const ended = ofQuote.filter((one) => !running.has(one.promotion_id)).map((one) => asOffer(one, places));
  return { offers: [...todays, ...ended], todays: todays.length, isQuoted, present, codes, promise };
}

/** @typedef {ReturnType<typeof offeringOf>} Offering */

/**
 * Return the quoted and the further units of each line.
 * @param {Line[]} lines @param {Offering} offering @param {Sale & {places: number}} sale
 * @returns {(Units & {isFurther: boolean})[]}
 */
function split(lines, { offers, todays, isQuoted, present, promise }, sale) {
  const where = (/** @type {(promotion: Promotion, at: number) => boolean} */ isBarred) =>
    offers.flatMap(({ promotion }, at) => (isBarred(promotion, at) ? [at] : []));
  const notQuoted = where((one) => !isQuoted(one));
  return lines.flatMap(({ product, quantity, groupOffers = present, label }, index) => {
    if (label) {
      return [];
    }
    const line = { .../** @type {Sale["lines"][number]} */ (sale.lines[index]), product };
    const shares = promise?.shares.filter((one) => one.index === index) ?? [];
    const quoted = shares.map(({ quoteLine, units }) => {
      const terms = promise?.quote.line_terms?.[quoteLine];
      const asQuoted = terms && {
        product: { ...product, category: terms.category, brand: terms.brand, tags: terms.tags, family: terms.family },
        regularPrice: terms.regular_price ? toUnits(terms.regular_price, sale.places) : line.unitPrice,
      };
      const then = { ...line, ...asQuoted, quantity: units };
      return { index, line: then, barred: notQuoted, isFurther: false };
    });
    const isOfQuote = promise?.quote.lines.some((one) => one.product_id === product.product_id);
    const barred = where(
      (one, at) => (isForGroups(one) && !groupOffers.includes(one.promotion_id)) || (at >= todays && !isOfQuote),
    );
    const further = shares.reduce((left, { units }) => left - units, quantity);
    return further ? [...quoted, { index, line: { ...line, quantity: further }, barred, isFurther: true }] : quoted;
  });
}

/**
 * Return the savings of an order whose units are unchanged, or null if they have changed.
 * @param {Basket} basket @param {Offer[]} offers @param {number} places
 * @returns {Saving[] | null}
 */
function savingsOfOrder({ order, lines }, offers, places) {
  const unitsOf = (/** @type {number} */ id) =>
    lines.map((line) => (line.orderLine === id ? BigInt(line.quantity) : 0n));
  const isUnchanged =
    lines.every((line) => line.orderLine !== undefined) &&
    order?.lines.every(({ id, quantity }) => sum(unitsOf(id)) === BigInt(quantity));
  if (!(isUnchanged && order?.savings)) {
    return null;
  }
  return order.savings.map(({ promotionId, name, code, lineId, amount: text }) => {
    const amount = toUnits(text, places);
    const offer = offers.find(({ promotion }) => promotion.promotion_id === promotionId);
    return { promotionId, name, code, amount, lines: share(amount, unitsOf(lineId)), offer };
  });
}

/**
 * Return what the offers take off a basket. A promotion may have several entries.
 * @param {Basket} basket @param {Offering} offering @param {Sale & {places: number}} sale
 * @returns {Saving[]}
 */
export function savingsOfBasket(basket, offering, sale) {
  const { offers, promise } = offering;
  const { lines, discounts, terms, places } = sale;
  const unchanged = savingsOfOrder(basket, offers, places);
  if (unchanged) {
    return unchanged;
  }
  const { order } = basket;
  if (!promise && (!order || basket.lines.every((line) => takesMore(order, line)))) {
    return price(lines, discounts, { ...terms, offers }).savings;
  }
  const allUnits = split(basket.lines, offering, sale);
  const promised = promise && promisedSavings(promise, offers, lines.length, places);
  const further = allUnits.filter((units) => units.isFurther);
  if (promised && further.length === 0) {
    return promised;
  }
  const byTerms = findSavings(allUnits, offers, sale);
  if (!promised) {
    return byTerms;
  }
  // Further goods never cost a whole quote its savings.
  const spent = listSpent(offering, promised);
  const apart = further.map((units) => ({
    ...units,
    barred: [...new Set([...units.barred, ...spent])].sort((a, b) => a - b),
  }));
  const beside = [...promised, ...findSavings(apart, offers, sale, promised)];
  const totalWith = (/** @type {Saving[]} */ kept) => price(lines, discounts, { ...terms, kept }).total;
  return totalWith(beside) < totalWith(byTerms) ? beside : byTerms;
}

/** Return the indexes of the offers that a whole quote has used up for the basket. @param {Offering} offering @param {Saving[]} promised */
function listSpent({ offers }, promised) {
  const used = offers.filter(({ promotion }) => promised.some((one) => one.promotionId === promotion.promotion_id));
  const exclusionGroups = used.flatMap(({ exclusionGroup }) => exclusionGroup ?? []);
  const isSpent = (/** @type {Offer} */ offer) =>
    used.includes(offer) ? offer.promotion.kind === "spend" : exclusionGroups.includes(offer.exclusionGroup ?? "");
  return offers.flatMap((offer, at) => (isSpent(offer) ? [at] : []));
}
