// The links that hand products to the page *Labels*.

import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

/**
 * Without `copies`, the page proposes a number. With `code` and `price`, the label shows these and not the product's own.
 * @typedef {{ product_id: string, copies?: number, code?: string, price?: string }} Wanted
 */

export const MAX_LABELS = 1000;

/** @param {Wanted[]} wanted */
export function labelsUrl(wanted) {
  const query = new URLSearchParams();
  for (const { product_id, copies, price, code } of wanted) {
    query.append("product", [product_id, copies, price, code].join(" ").trim());
  }
  return `${href("labels")}?${query}`;
}

/** Read what `labelsUrl` has written. @param {URLSearchParams} query @returns {Wanted[]} */
export const readWanted = (query) =>
  query.getAll("product").map((text) => {
    const [product_id, copies, price, ...code] = text.split(" ");
    return { product_id, copies: copies ? Number(copies) : undefined, price, code: code.join(" ") };
  });

/** Offer a label for each unit that has arrived. @param {Wanted[]} arrived @param {string[]} [orderIds] The purchase orders whose latest deliveries count too. */
export function labelsButton(arrived, orderIds = []) {
  const address = [labelsUrl(arrived), ...orderIds.map((id) => `purchases=${id}`)].join("&");
  const isOffered = arrived.length + orderIds.length > 0 && may("draw_barcode");
  return isOffered && h("a", { class: "button quiet", href: address }, texts("consignments")("print_labels"));
}
