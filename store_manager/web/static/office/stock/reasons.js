// What the pages call the reason of a movement, and its document.

import { locationName, worksAt } from "../../ui/locations.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { hasText, texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {{ reason: string, order_id?: string | null }} Movement */

const t = texts("stock");

/** Tell whether a customer has returned goods that did not go back into the stock. @param {Movement} movement */
const isDamagedReturn = ({ reason, order_id }) => reason === "DAMAGED" && Boolean(order_id);

/** @param {Movement} movement */
export function nameReason(movement) {
  const name = isDamagedReturn(movement) ? "damaged_return" : `reason_${movement.reason}`;
  return hasText("stock", name) ? t(name) : movement.reason;
}

/** Name a movement with the other location or the supplier. @param {Schema<"Movement">} movement @param {string} location */
export function nameMovement(movement, location) {
  const { document, reason } = movement;
  if (!document || !["SENT", "ARRIVED"].includes(reason)) {
    return nameReason(movement);
  }
  const hasArrived = reason === "ARRIVED";
  if (document.kind === "TRANSFER") {
    const isSource = document.from === location;
    const name = locationName(String(isSource ? document.to : document.from));
    return t(hasArrived ? (isSource ? "called_back" : "received_from") : "sent_to", { name });
  }
  const name = String(document.supplier_name);
  if (hasArrived) {
    return t(document.kind === "SUPPLIER_RETURN" ? "called_back" : "received_from", { name });
  }
  return t(document.is_correction ? "taken_back_from" : "returned_to", { name });
}

/** Return the document and the note of a movement. @param {Schema<"Movement">} movement */
export const nameDocument = ({ document, note }) =>
  [document && t(`document_${document.kind}`, { number: document.number ?? "" }), note].filter(Boolean).join(" · ");

const PAGES = /** @type {const} */ ({
  TRANSFER: { view: "transfers", needs: "get_transfer" },
  PURCHASE_ORDER: { view: "purchases", needs: "get_purchase_order" },
  SUPPLIER_RETURN: { view: "suppliers/returns", needs: "get_supplier_return" },
  STOCKTAKE: { view: "stocktake", needs: "get_stocktake" },
});

/** Return the address of a movement's sale or document, if the caller may open it. @param {Schema<"Movement">} movement */
export function linkOfMovement({ order_id, document }) {
  if (!document) {
    return Boolean(order_id) && may("list_orders") && href("sales", String(order_id));
  }
  const { view, needs } = PAGES[document.kind];
  const isAtOwnLocation = [document.from, document.to].some((code) => code && worksAt(code));
  return may(needs) && isAtOwnLocation && href(...view.split("/"), document.id);
}
