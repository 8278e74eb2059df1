// The shelf that somebody is counting. This browser keeps it until the server has it.

import { call, Refused } from "../../ui/api.js";
import { MAIN } from "../../ui/locations.js";
import { Tally } from "../goods/tally.js";
import { parseUnits, unitsInput } from "../goods/units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Draft, Line } from "../goods/tally.js" */

export const MAX_SHELF_LINES = 1000;

/** Return the name under which a new shelf is stored, or the correction of one. @param {string} id @param {string} [shelfId] */
export const draftName = (id, shelfId) => `shelf.${id}${shelfId ? `.${shelfId}` : ""}`;

/** Tell whether this browser has counts of a stocktake that are not saved. @param {string} id */
export const hasUnsavedShelf = (id) =>
  Object.keys(localStorage)
    .filter((key) => key.startsWith(`store-manager.${draftName(id)}`))
    .map((key) => new Tally(key.replace("store-manager.", ""), localStorage).draft)
    .some(hasChanges);

/** The correction of a shelf remembers what it began with. @param {Draft} draft */
export const hasChanges = ({ lines, extras, waiting = [], pending }) =>
  Boolean(pending) || waiting.length > 0 || summarize(lines) !== (extras.saved ?? "");

/** @param {Line[]} lines */
const summarize = (lines) => lines.map(({ product, typed }) => `${product.product_id} ${typed}`).join();

/** Return the list that version 1.5.0 has left unbooked in this browser. @param {string} location */
export const formerTally = (location) =>
  new Tally(location === MAIN ? "stocktake" : `stocktake.${location}`, localStorage);

/** Put a saved shelf into a list, unless that has changes. @param {Tally} tally @param {Schema<"FullShelf">} shelf */
export function openShelf(tally, shelf) {
  if (!hasChanges(tally.draft)) {
    const lines = shelf.items.map(({ quantity, counted_at, ...product }) => ({
      product,
      typed: unitsInput(quantity, product),
      at: counted_at,
    }));
    tally.edit({
      lines,
      reference: shelf.name ?? "",
      extras: { version: String(shelf.version), saved: summarize(lines) },
    });
  }
}

/**
 * Send a list as a new shelf or as the correction of one, and forget it. After a lost response it sends the same again.
 * @param {Tally} tally @param {string} stocktake_id @param {string} [shelf_id]
 */
export async function saveShelf(tally, stocktake_id, shelf_id) {
  const { lines, reference, extras } = tally.draft;
  const items = lines.map(({ product, typed, at }) => ({
    product_id: product.product_id,
    quantity: Number(parseUnits(typed, product)),
    counted_at: at,
  }));
  await tally
    .bookAtOnce({ name: reference.trim() || undefined, items }, (body, key) =>
      shelf_id
        ? call("PUT", "/stocktakes/{stocktake_id}/shelves/{shelf_id}", {
            path: { stocktake_id, shelf_id },
            version: Number(extras.version),
            body,
          })
        : call("POST", "/stocktakes/{stocktake_id}/shelves", { path: { stocktake_id }, key, body }),
    )
    .catch((error) => {
      if (error instanceof Refused && error.code === "REFERENCE_INVALID") {
        tally.edit({ lines: markRefused(lines, error.problem) });
      }
      throw error;
    });
  tally.onChange();
}

/** Return the lines with a problem on each one that a refusal names, these first. @param {Line[]} lines @param {Schema<"Problem">} problem */
export function markRefused(lines, problem) {
  const named = new Set(problem.errors?.map(({ param }) => Number(param.match(/^items\[(\d+)\]/)?.[1])));
  const marked = lines.map((line, index) => ({ ...line, problem: named.has(index) ? problem : undefined }));
  return [...marked.filter((line) => line.problem), ...marked.filter((line) => !line.problem)];
}
