// Finds products by what a scanner reads or a hand types. It remembers those that were sold here: a scan finds them at
// once, also without a connection, and they are offered as quick picks.

import { get, Refused, ROOT, Unanswered } from "../shop/calling.js";

const PLACE = `${ROOT}/counter/products`;
const MOST_KNOWN = 300;
const FRESH_MS = 5 * 60 * 1000; // so long a price is taken as it was read; the store itself always takes the present one
const SHORT_PATIENCE_MS = 4000;
const MOST_FOUND = 12;

const BARCODE = /^(\d{8}|\d{12,14})$/;

const DETAILS = ["unit", "open_price", "sale_price", "sale_from", "sale_until"];
const KEPT = ["product_id", "sku", "barcode", "name", "price", "currency", ...DETAILS];
const keptOf = (product) => Object.fromEntries(KEPT.map((name) => [name, product[name]]));

const known = new Map(JSON.parse(localStorage.getItem(PLACE) ?? "[]"));

const keep = () => localStorage.setItem(PLACE, JSON.stringify([...known]));
const isFresh = (product) => Date.now() - product.read_at < FRESH_MS;

/** Note how a known product is now. */
function renew(product) {
  const { product_id } = product;
  if (known.has(product_id)) {
    const { times } = known.get(product_id);
    known.set(product_id, { ...keptOf(product), times, read_at: Date.now() });
  }
}

/** Remember a product that goes into a basket; the latest ones are kept. */
export function remember(product) {
  const { product_id, read_at = Date.now() } = product;
  const times = (known.get(product_id)?.times ?? 0) + 1;
  known.delete(product_id);
  known.set(product_id, { ...keptOf(product), times, read_at });
  for (const oldest of [...known.keys()].slice(0, Math.max(0, known.size - MOST_KNOWN))) {
    known.delete(oldest);
  }
  keep();
}

const fold = (code) => (code ?? "").trim().toLowerCase();
const foldBarcode = (code) => fold(code).replace(/^0+/, "");

/** Return the product among these that has the code. */
export const withCode = (products, code) =>
  products.find(
    (one) => fold(one.sku) === fold(code) || (one.barcode && foldBarcode(one.barcode) === foldBarcode(code)),
  );

async function ask(query) {
  try {
    const { products } = await get("/products", query, SHORT_PATIENCE_MS);
    products.forEach(renew);
    return products;
  } catch (error) {
    if (error instanceof Refused && error.status === 400) {
      return []; // what can be no SKU or barcode is none
    }
    throw error;
  }
}

/** Return the product with this barcode or SKU; without a connection, as it was when it was last sold. */
export async function identify(code) {
  const there = withCode([...known.values()], code);
  if (there && isFresh(there)) {
    return there;
  }
  try {
    const [scanned] = BARCODE.test(code) ? await ask({ barcode: code }) : [];
    return scanned ?? (await ask({ sku: code }))[0] ?? null;
  } catch (error) {
    if (error instanceof Unanswered && there) {
      return there;
    }
    throw error;
  }
}

/** Return products that have words which begin like these. */
export const search = (words) => ask({ search: words, limit: MOST_FOUND });

/** Return what is sold here often. */
export const oftenSold = (count) => [...known.values()].sort((one, other) => other.times - one.times).slice(0, count);

/** Return what is sold here often as it is now, filled up with the newest products. */
export async function quickPicks(count) {
  const stale = oftenSold(count).filter((product) => !isFresh(product));
  await Promise.all(
    stale.map(async ({ product_id }) => {
      try {
        renew(await get(`/products/${product_id}`, {}, SHORT_PATIENCE_MS));
      } catch (error) {
        if (error.status === 404) {
          known.delete(product_id); // it was retired
        }
      }
    }),
  );
  keep();
  const often = oftenSold(count);
  const newest = often.length < count ? await ask({ limit: count }).catch(() => []) : [];
  return [...often, ...newest.filter((one) => !known.has(one.product_id))].slice(0, count);
}
