// What the pages call the reason of a movement.

import { hasText, texts } from "../../ui/texts.js";

/** @typedef {{ reason: string, order_id?: string | null }} Movement */

const t = texts("stock");

/** Tell whether a customer has returned goods that did not go back into the stock. @param {Movement} movement */
const isDamagedReturn = ({ reason, order_id }) => reason === "DAMAGED" && Boolean(order_id);

/** @param {Movement} movement */
export function nameReason(movement) {
  const name = isDamagedReturn(movement) ? "damaged_return" : `reason_${movement.reason}`;
  return hasText("stock", name) ? t(name) : movement.reason;
}
