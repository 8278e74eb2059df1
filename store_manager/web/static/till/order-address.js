// The delivery address of an order that is being entered. It is never written into the basket, which a device stores.

import { AddressDialog, linesOf, suggestAddress } from "../shared/orders/address.js";
import { Action } from "../ui/notice.js";
import { h, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { enteredAddresses } from "./entered-addresses.js";
import { iconButton } from "./icons.js";

/** @import { Address } from "../shared/orders/address-lines.js" */

const t = texts("orders");

/** Return the address, its line for the order's dialog, and the form that replaces that dialog. @param {import("./basket/basket.js").Basket} basket */
export function useOrderAddress(basket) {
  const { customer } = basket;
  const address = enteredAddresses.find(basket);
  const [, redraw] = useState({});
  const [edited, setEdited] = useState(/** @type {Address | null} */ (null));
  /** @param {Address} [chosen] */
  function choose(chosen) {
    enteredAddresses.set(basket, chosen);
    redraw({});
    setEdited(null);
  }
  const edit = async () => setEdited(address ?? (await suggestAddress(customer?.user_id, customer?.name)));
  const label = address ? t("deliver_to", { address: linesOf(address).slice(0, 3).join(", ") }) : t("add_address");
  return {
    address,
    forget: () => enteredAddresses.set(basket, undefined),
    line: h(
      "div",
      { class: "card-actions address-offer" },
      h(Action, { class: "quiet", run: edit }, label),
      address && iconButton("close", t("remove_address"), () => choose()),
    ),
    form: edited && h(AddressDialog, { address: edited, onSave: choose, onClose: () => setEdited(null) }),
  };
}
