// An open order as a basket, to change its items.

import { taxOf } from "../../shared/tax-parts.js";
import { call, Refused, versionOf } from "../../ui/api.js";
import { EMPTY } from "./basket.js";

/**
 * @typedef {import("../../ui/api.js").Schema<"OrderLine">
 *   & {product_id: string, sku: string, name: string, quantity: number, unit_price: string}} OrderLine
 */

/** Return a quote, unless a restore has lost it. @param {string} quote_id */
async function readQuote(quote_id) {
  try {
    return await call("GET", "/quotes/{quote_id}", { path: { quote_id } });
  } catch (error) {
    if (error instanceof Refused && error.code === "QUOTE_NOT_FOUND") {
      return undefined;
    }
    throw error;
  }
}

/**
 * Return today's promotions. Those that an order has got stay for its group, even if that has been renamed since.
 * @param {Pick<import("../../ui/api.js").Schema<"Order">, "promotions" | "customer_group">} order
 * @param {import("./basket.js").Campaign["promotions"]} all
 */
export function promotionsOfOrder({ promotions, customer_group }, all) {
  const got = new Set(promotions?.map((one) => one.promotion_id));
  return all.map((one) =>
    customer_group && one.customer_groups?.length && got.has(one.promotion_id)
      ? { ...one, customer_groups: [customer_group] }
      : one,
  );
}

/**
 * @param {string} order_id
 * @param {import("../till.js").Till} till
 * @returns {Promise<import("./basket.js").Basket>}
 */
export async function readBasketOfOrder(order_id, till) {
  const order = await call("GET", "/orders/{order_id}", { path: { order_id } });
  const lines = /** @type {OrderLine[]} */ (order.lines)
    .filter((line) => line.quantity > 0)
    .map(({ line, product_id, sku, name, quantity, unit_price, unit, price_per, pack_of, taxes, note }) => ({
      id: line,
      product: till.copy.catalogue.get(product_id) ?? {
        product_id,
        sku,
        name,
        price: unit_price,
        unit: unit ?? undefined,
        price_per,
        ...(pack_of && { pack_of }),
      },
      quantity,
      price: unit_price,
      note: note ?? undefined,
      orderTaxes: [...new Set(taxes.map((tax) => taxOf(tax.code)))],
    }));
  const discounts = order.discounts.map(({ percent, amount, line, reason }) => ({
    percent: percent === null ? undefined : String(percent),
    amount: amount ?? undefined,
    lineId: line ?? undefined,
    reason,
    isOfOrder: true,
  }));
  const untaxed = order.taxes.filter((tax) => Number(tax.amount) === 0).map((tax) => tax.code);
  // The till knows only today's form of each promotion. If the server gets another total, the clerk is asked.
  const at = Date.parse(order.created_at);
  return {
    ...EMPTY,
    lines,
    discounts,
    codes: order.promotions?.flatMap(({ code }) => code ?? []),
    order: {
      order_id: order.order_id,
      number: order.number,
      version: versionOf(order),
      paid: order.paid,
      lines,
      discounts,
      rates: Object.fromEntries(order.taxes.map((tax) => [tax.code, String(tax.percent)])),
      pricesIncludeTax: order.prices_include_tax,
      exemptFrom: order.tax_exemption ? untaxed : [],
      customerGroup: order.customer_group,
      shop: till.shopAt(order.location),
      campaign: order.apply_promotions
        ? { promotions: promotionsOfOrder(order, till.promotions.all), at, location: order.location }
        : undefined,
      quote: order.apply_promotions && order.quote_id ? await readQuote(order.quote_id) : undefined,
    },
  };
}
