// Kits in a basket. A basket has only their parts, as ordinary lines, and the promotion gives these the kit's price.

import { sum, toUnits } from "../../shared/amounts.js";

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
 * Return the kits that these lines complete. They take their pieces in the order in which promotions apply.
 * @param {Line[]} lines @param {Offer[]} offers @param {Saving[]} savings @param {number} places
 * @returns {CompleteKit[]}
 */
export function kitsIn(lines, offers, savings, places) {
  const kits = offers.filter((offer) => offer.kitPieces).sort((one, other) => other.kitPieces - one.kitPieces);
  const rows = (kits.length > 0 ? lines : [])
    .map(({ product, quantity, price }) => ({
      id: product.product_id,
      unused: quantity,
      price: toUnits(price, places),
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
      cost += row.price * BigInt(units);
    }
    return cost;
  }

  return kits.flatMap(({ promotion, price }) => {
    const parts = partsOf(promotion);
    const count = Math.min(...parts.map((part) => Math.floor(countUnused(part.productId) / part.count)));
    if (count === 0) {
      return [];
    }
    const cost = sum(parts.map((part) => take(part.productId, part.count * count)));
    const saved = savings.find((one) => one.promotionId === promotion.promotion_id)?.amount ?? 0n;
    // Lines whose prices a quote has fixed may complete a kit, and yet not get its price.
    const applies = saved > 0n || cost <= (price ?? 0n) * BigInt(count);
    return applies ? [{ promotion, count, price: cost - saved }] : [];
  });
}
