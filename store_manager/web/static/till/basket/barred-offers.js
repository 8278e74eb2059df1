// The savings of a basket in which some units can't get some offers, as in `services/orders/barred_offers.py`.
//
// The units with the same barred offers form a pool. The names of their goods get the pool's number, and an offer names
// its goods in each pool that may have it.

import { namesOf } from "../../shared/facets.js";
import { identityOf, identityOfCategory } from "../../shared/identities.js";
import { isUneven, price } from "./pricing.js";
import { keysOf, keysOfProduct, offersOf, savingsOf } from "./promotions.js";

/**
 * @import {Goods, Named, Offer, Promotion, Saving} from "./promotions.js"
 * @typedef {import("./pricing.js").Line} Line
 * @typedef {{index: number, line: Line & {product: Goods}, barred: number[]}} Units
 *   Some or all units of the line with this index, and the indexes of the offers that they can't get.
 * @typedef {{lines: Line[], discounts: import("./pricing.js").Discount[], terms: {pricesIncludeTax: boolean, exemptFrom: string[]}}} Sale
 */

/** Return a promotion as an offer, whatever its time, place, code and customers. @param {Promotion} promotion @param {number} places */
export function asOffer(promotion, places) {
  const open = { ...promotion, starts_at: null, ends_at: null, locations: [], code: null };
  const [offer] = offersOf([open], { at: 0, location: "", customerGroup: promotion.customer_groups?.[0], places });
  return /** @type {Offer} */ ({ ...offer, promotion });
}

/** Tell whether a promotion is for these goods. @param {Promotion} promotion @param {Goods} goods */
const fits = (promotion, goods) =>
  (promotion.kind === "group" ? promotion.parts : [promotion])
    .map(keysOf)
    .some((keys) => keys.length === 0 || keysOfProduct(goods).some((key) => keys.includes(key)));

/**
 * Return the units with only those barred offers that fit them. A line stays whole if that makes its units alike.
 * @param {Units[]} allUnits @param {Offer[]} offers
 */
function join(allUnits, offers) {
  /** @type {Map<string, Units>} */
  const joined = new Map();
  for (const { index, line, barred: all } of allUnits) {
    const barred = all.filter((at) => offers[at] && fits(offers[at].promotion, line.product));
    const names = keysOfProduct(line.product).slice().sort();
    const key = JSON.stringify([index, barred, names, String(line.regularPrice)]);
    const quantity = line.quantity + (joined.get(key)?.line.quantity ?? 0);
    joined.set(key, { index, line: { ...line, quantity }, barred });
  }
  return [...joined.values()];
}

/** @param {number} pool @param {string | null | undefined} name */
const inPool = (pool, name) => `${pool}x${name ?? ""}`;

/** Return a promotion that names its goods in these pools. @param {Promotion} promotion @param {number[]} pools @param {Goods[]} goods */
function confine(promotion, pools, goods) {
  const mark = (/** @type {string[]} */ names) => pools.flatMap((pool) => names.map((name) => inPool(pool, name)));
  const allCategories = [...new Set(goods.map(({ category }) => identityOfCategory(category ?? "")))];
  const rename = (/** @type {Named} */ named) => ({
    categories: mark(keysOf(named).length === 0 ? allCategories : named.categories.map(identityOfCategory)),
    brands: mark((named.brands ?? []).map(identityOfCategory)),
    tags: mark((named.tags ?? []).map(identityOfCategory)),
    families: mark(named.families.map(identityOf)),
    products: mark(named.products),
  });
  return promotion.kind === "group"
    ? { ...promotion, parts: promotion.parts.map((part) => ({ ...part, ...rename(part) })) }
    : { ...promotion, ...rename(promotion) };
}

/**
 * Return the savings on the lines of a sale. Its `fixed` savings only count for the total.
 * @param {Units[]} allUnits @param {Offer[]} offers @param {Sale & {places: number}} sale @param {Saving[]} [fixed]
 * @returns {Saving[]}
 */
export function findSavings(allUnits, offers, { lines, discounts, terms, places }, fixed = []) {
  const joined = join(allUnits, offers);
  const pools = [...new Set(joined.map(({ barred }) => barred.join()))];
  const goods = joined.map(({ line, barred }) => {
    const pool = pools.indexOf(barred.join());
    const { product_id, category, brand, family } = line.product;
    const names = {
      product_id: inPool(pool, product_id),
      category: inPool(pool, identityOfCategory(category ?? "")),
      brand: brand && inPool(pool, identityOfCategory(brand)),
      tags: namesOf("tag", line.product).map((tag) => inPool(pool, identityOfCategory(tag))),
      family: family && inPool(pool, identityOf(family)),
    };
    return { ...line, product: { ...line.product, ...names } };
  });
  const products = joined.map(({ line }) => line.product);
  const originals = new Map(
    offers.flatMap((offer, at) => {
      const own = pools.flatMap((barred, pool) => (barred.split(",").includes(String(at)) ? [] : [pool]));
      return own.length > 0 ? [[asOffer(confine(offer.promotion, own, products), places), offer]] : [];
    }),
  );

  /** @param {bigint[]} ofUnits */
  const byLine = (ofUnits) =>
    lines.map((_, line) =>
      joined.reduce((all, { index }, at) => all + (index === line ? (ofUnits[at] ?? 0n) : 0n), 0n),
    );
  /** @param {Saving} saving @returns {Saving} */
  const putOnLines = (saving) => ({
    ...saving,
    offer: saving.offer && originals.get(saving.offer),
    lines: byLine(saving.lines),
    units: saving.units && byLine(saving.units),
  });
  const totalWith = (/** @type {Saving[]} */ tried) =>
    price(lines, discounts, { ...terms, kept: [...fixed, ...tried.map(putOnLines)] }).total;
  return savingsOf(goods, [...originals.keys()], isUneven(lines, discounts, terms) ? totalWith : undefined).map(
    putOnLines,
  );
}
