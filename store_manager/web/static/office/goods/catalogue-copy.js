// A copy of the whole catalogue in memory, because the API does not sort products. The first view
// reads all of it, and each later one only what has changed.

import { namesOf } from "../../shared/facets.js";
import { identityOf } from "../../shared/identities.js";
import { call, serverNow } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { useEffect, useMemo, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { language } from "../../ui/texts.js";

/** @import { Facet } from "../../shared/facets.js" */
/** @import { Schema } from "../../ui/api.js" */
/** @import { Product } from "./catalogue.js" */

/** A crash can leave a change unlisted, so an older copy is read again. */
const MAX_AGE_MS = 3600_000;

/** `since` is where the next refresh begins, once all products were read. `revision` counts the changes. */
const emptyCopy = () => ({
  products: /** @type {Map<string, Product>} */ (new Map()),
  since: /** @type {string | undefined} */ (undefined),
  hasCosts: may("report_margins"),
  madeAt: Date.now(),
});

let copy = emptyCopy();
let revision = 0;
let reading = Promise.resolve();

/** @type {Set<(revision: number) => void>} */
const listeners = new Set();

/** Take products that a response has brought. @param {{ products: Product[], retired?: string[] }} response */
export function noteProducts({ products, retired = [] }) {
  for (const product of products) {
    if ((product.updated_at ?? "") >= (copy.products.get(product.product_id)?.updated_at ?? "")) {
      copy.products.set(product.product_id, product);
    }
  }
  for (const id of retired) {
    copy.products.delete(id);
  }
  revision++;
  for (const listener of listeners) {
    listener(revision);
  }
}

async function read() {
  const sinceMs = serverNow() - Date.parse(copy.since ?? "");
  const hasClockLeapt = sinceMs < 0 || sinceMs > 2 * MAX_AGE_MS;
  if (hasClockLeapt || copy.hasCosts !== may("report_margins") || Date.now() - copy.madeAt > MAX_AGE_MS) {
    copy = emptyCopy();
  }
  /** @type {Schema<"CataloguePage"> | undefined} */
  let page;
  let asOf;
  do {
    page = await call("GET", "/catalogue", { query: { since: copy.since, cursor: page?.next ?? undefined } });
    asOf ??= page.as_of;
    copy.since = page.next ? copy.since : asOf;
    noteProducts(page);
  } while (page.next);
}

/** Bring the copy up to date, and return its products by id. */
export async function refreshCatalogue() {
  reading = reading.then(read, read);
  await reading;
  return copy.products;
}

/** Return the products that are known so far, and draw the component again as more arrive. */
export function useCatalogue() {
  const [, redraw] = useState(revision);
  useEffect(() => {
    listeners.add(redraw);
    redraw(revision);
    return () => void listeners.delete(redraw);
  }, []);
  const load = useLoad(refreshCatalogue, []);
  const products = useMemo(() => [...copy.products.values()], [revision]);
  return { ...load, data: products, isComplete: copy.since !== undefined };
}

/** Return the names that these products have in a facet, in alphabetical order. Only accents tell two spellings apart. @param {Facet} facet @param {Product[]} products */
export function namesAmong(facet, products) {
  const names = new Set(products.flatMap((product) => namesOf(facet, product)));
  return [...new Map([...names].map((name) => [identityOf(name), name])).values()].sort(
    new Intl.Collator(language).compare,
  );
}
