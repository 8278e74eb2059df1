// How much of some products a location has available.

import { call } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { useMemo } from "../../ui/preact.js";

/** @typedef {{ product_id: string, tracked?: boolean | null }} Stocked */

const MAX_LOOKUP = 100;

/** Return the available units by product. @param {Stocked[]} products @param {string} location */
export async function readAvailable(products, location) {
  const ids = products.filter((product) => product.tracked !== false).map((product) => product.product_id);
  /** @type {Map<string, number>} */
  const available = new Map();
  while (ids.length > 0) {
    const body = { product_ids: ids.splice(0, MAX_LOOKUP), location };
    for (const stock of (await call("POST", "/catalogue/availability", { body, quiet: true })).stocks) {
      available.set(stock.product_id, Number(stock.available));
    }
  }
  return available;
}

/** Return the available units as far as they have been read, and none without a location. @param {Stocked[]} products @param {string} [location] */
export function useAvailable(products, location) {
  const known = useMemo(() => /** @type {Map<string, number>} */ (new Map()), [location]);
  useLoad(async () => {
    const missing = products.filter((product) => !known.has(product.product_id));
    for (const [id, units] of location ? await readAvailable(missing, location) : []) {
      known.set(id, units);
    }
  }, [known, products.map((product) => product.product_id).join()]);
  return known;
}
