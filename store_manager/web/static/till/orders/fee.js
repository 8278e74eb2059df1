// Keeps a fee from a deposit: the fee takes the place of the order's goods, and is sold.

import { decimalOf, nameLines, shorten, unitsOf } from "../../shared/orders/labels.js";
import { MAX_ITEM_NOTE_LENGTH } from "../../shared/orders/line-notes.js";
import { call, callOnce, versionOf } from "../../ui/api.js";
import { texts } from "../../ui/texts.js";
import { estimateFee, priceFee } from "../basket/fee-price.js";

/** @import { Order } from "../../shared/orders/refunds.js" */
/** @typedef {{ product_id: string, unitPrice: bigint, total: bigint }} Fee */

const t = texts("orders");

const FEE_SKU = "CANCELLATION-FEE";

/** Return the id of the product by which the shop sells its fees. The first fee creates it. */
async function findFeeProduct() {
  const { products } = await call("GET", "/products", { query: { sku: FEE_SKU } });
  const body = { sku: FEE_SKU, name: t("fee_product"), price: "0", open_price: true, tracked: false };
  const product = products[0] ?? (await callOnce("POST", "/products", { body, summary: [body.name] }));
  return product.product_id;
}

/** Return the fee to show while it is typed. `planFee` has the last word. @param {import("../till.js").Till} till @param {Order} order @param {bigint} most */
export function previewFee(till, order, most) {
  const firstFee = { product_id: "", sku: FEE_SKU, name: "", price: "0" };
  const product = till.copy.catalogue.products.find(({ sku }) => sku === FEE_SKU) ?? firstFee;
  return estimateFee(most, order, till.shopAt(order.location), product).total;
}

/** Return the highest fee that costs at most this amount, with taxes. @param {Order} order @param {bigint} most @returns {Promise<Fee>} */
export async function planFee(order, most) {
  const product_id = await findFeeProduct();
  const items = [{ product_id, quantity: 1, unit_price: order.paid }];
  // An order with taxes has its own exemptions. An erased customer has no name.
  const user_id = order.taxes.length === 0 && order.customer_name ? order.user_id : undefined;
  const quote = await call("POST", "/orders/quote", { body: { items, user_id, location: order.location } });
  return { product_id, ...priceFee(most, order, quote) };
}

/**
 * Refund the deposits but for the fee, and end the order.
 * @param {Order} order @param {Fee} fee @param {{ till?: string | undefined, method?: string | undefined }} payout @param {string[]} summary
 */
export async function keepFee(order, { product_id, unitPrice, total }, payout, summary) {
  const path = { order_id: order.order_id };
  const note = shorten(t("fee_for", { items: nameLines(order).join(", ") }), MAX_ITEM_NOTE_LENGTH);
  const body = {
    items: [{ product_id, quantity: 1, unit_price: decimalOf(unitPrice), note }],
    discounts: [],
    apply_promotions: false,
    refund: decimalOf(unitsOf(order.paid) - total),
    expected_total: decimalOf(total),
    ...payout,
  };
  const paid = await callOnce("POST", "/orders/{order_id}/changes", { path, version: versionOf(order), body, summary });
  // The clerk must learn of the refund in any case. An order that stays paid offers its handover.
  return callOnce("POST", "/orders/{order_id}/fulfilment", { path, body: {} }).catch(() => paid);
}
