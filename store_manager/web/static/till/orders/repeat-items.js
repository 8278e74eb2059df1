// What "Order again" takes over from an order's lines.

import { MAX_ITEM_NOTE_LENGTH } from "../../shared/orders/line-notes.js";
import { isGiftCard } from "../../shared/orders/refunds.js";

/** @import { Line } from "../../shared/orders/refunds.js" */

/** The product of money that an offline till took for an unknown gift card. */
const CARD_NOT_LOADED = "ca4d0000-0000-0000-0000-000000000000";

/**
 * Return the items of the new order. An open price stays, and so does a note that is no serial number.
 * @param {Line[]} lines @param {{ get: (id: string) => { open_price?: boolean | null, asks_for_note?: boolean | null } | undefined }} catalogue
 */
export function repeatItems(lines, catalogue) {
  const goods = lines.filter((line) => line.quantity > 0 && !isGiftCard(line) && line.product_id !== CARD_NOT_LOADED);
  return goods.map(({ product_id, quantity, unit, unit_price, note }) => {
    const product = catalogue.get(product_id);
    // Only the serial numbers of several handovers make a note this long.
    const isSerial = product?.asks_for_note || [...(note ?? "")].length > MAX_ITEM_NOTE_LENGTH;
    return {
      product_id,
      quantity,
      unit: unit ?? undefined,
      unit_price: product?.open_price ? unit_price : undefined,
      note: note && !isSerial ? note : undefined,
    };
  });
}
