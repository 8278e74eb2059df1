// Kits in a basket. A basket has only their parts, as ordinary lines, and the promotion gives these the kit's price.

import { sum, toUnits } from "../../shared/amounts.js";
import { divide } from "./shares.js";

/**
 * @import {Line} from "./basket.js"
 * @import {Product} from "../catalogue.js"
 * @import {Offer, Promotion, Saving} from "./promotions.js"
 * @typedef {{promotion: Promotion, count: number, price: bigint}} CompleteKit `price` is what all `count` kits cost.
 */

/** Return a kit in the form of a product, so that scans, searches and tiles find it. @param {Promotion} kit @param {string} category @returns {Product} */
export const asProduct = (kit, category) => ({
  product_id: kit.promotion_id,
  sku: kit.barcode ?? "",
  name: kit.name,
  price: kit.price ?? "0",
  category,
  kit,
});

/** @param {Pick<Promotion, "parts">} kit */
export const partsOf = (kit) => kit.parts.map(({ products, count }) => ({ productId: products[0], count }));

/**
 * Return the kits that these lines complete, whatever they save. One that saves nothing costs what its parts cost now.
 * @param {Line[]} lines @param {Offer[]} offers @param {{savings: Saving[], lineSavings: bigint[]}} priced @param {number} places
 * @returns {CompleteKit[]}
 */
export function kitsIn(lines, offers, { savings, lineSavings }, places) {
  const kits = offers
    .filter((offer) => offer.kitPieces)
    .sort((one, other) => other.kitPieces - one.kitPieces)
    .map((offer) => offer.promotion);
  const savedBy = (/** @type {Promotion} */ kit) =>
    savings.find((one) => one.promotionId === kit.promotion_id)?.amount ?? 0n;
  // A kit that was left out has left its pieces to the others.
  const applied = fillKits(lines, kits.filter(savedBy), [], places);
  const idle = fillKits(lines, kits, lineSavings, places).filter(({ promotion }) => !savedBy(promotion));
  return [...applied.map((kit) => ({ ...kit, price: kit.price - savedBy(kit.promotion) })), ...idle];
}

/**
 * Let each kit in turn take its pieces, and return those that are complete, with what their pieces cost.
 * @param {Line[]} lines @param {Promotion[]} kits @param {bigint[]} lineSavings @param {number} places
 * @returns {CompleteKit[]}
 */
function fillKits(lines, kits, lineSavings, places) {
  const rows = (kits.length > 0 ? lines : [])
    .map(({ product, quantity, price }, index) => ({
      id: product.product_id,
      quantity,
      unused: quantity,
      price: toUnits(price, places),
      saved: lineSavings[index] ?? 0n,
    }))
    .sort((one, other) => Number(other.price - one.price));
  const rowsOf = (/** @type {string} */ id) => rows.filter((row) => row.id === id);
  const countUnused = (/** @type {string} */ id) => rowsOf(id).reduce((units, row) => units + row.unused, 0);

  /** Use up the dearest pieces of a product, and return what they cost. @param {string} id @param {number} pieces */
  function take(id, pieces) {
    let missing = pieces;
    let cost = 0n;
    for (const row of rowsOf(id)) {
      const units = Math.min(missing, row.unused);
      row.unused -= units;
      missing -= units;
      cost += row.price * BigInt(units) - (units ? divide(row.saved * BigInt(units), BigInt(row.quantity)) : 0n);
    }
    return cost;
  }

  return kits.flatMap((promotion) => {
    const parts = partsOf(promotion);
    const count = Math.min(...parts.map((part) => Math.floor(countUnused(part.productId) / part.count)));
    if (count === 0) {
      return [];
    }
    return [{ promotion, count, price: sum(parts.map((part) => take(part.productId, part.count * count))) }];
  });
}
