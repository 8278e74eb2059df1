// The delivery addresses of the baskets that are not ordered yet. They are only in memory, and outlast their dialog.

/** @import { Address } from "../shared/orders/address-lines.js" */
/** @import { Basket } from "./basket/basket.js" */

/** @type {Map<string | undefined, { address: Address, ownerId: string | undefined }>} */
const byBasket = new Map();

export const enteredAddresses = {
  /** An address belongs to the first customer whom its basket has, and no other gets it. @param {Basket} basket */
  find({ id, customer }) {
    const entered = byBasket.get(id);
    if (!entered) {
      return undefined;
    }
    entered.ownerId ??= customer?.user_id;
    return entered.ownerId === customer?.user_id ? entered.address : undefined;
  },

  /** @param {Basket} basket @param {Address | undefined} address */
  set({ id, customer }, address) {
    if (address) {
      byBasket.set(id, { address, ownerId: customer?.user_id });
    } else {
      byBasket.delete(id);
    }
  },
};
