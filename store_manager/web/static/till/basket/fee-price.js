// The price of a fee. A clerk names what the shop keeps with taxes, and prices may exclude them.

import { EMPTY, priceBasket } from "./basket.js";
import { price } from "./pricing.js";

/** @typedef {Pick<import("../../shared/orders/refunds.js").Order, "taxes" | "prices_include_tax" | "tax_exemption">} Taxed */

/**
 * Return the highest price at which a fee costs at most `most`, and that total. Rounded taxes skip some totals.
 * @param {bigint} most
 * @param {Taxed} order It keeps its rates and exemptions, if it has any taxes.
 * @param {Taxed} quote Of the fee alone, on today's terms.
 */
export function priceFee(most, order, quote) {
  const kept = order.taxes.length > 0 ? order : quote;
  const untaxed = kept.taxes.filter(({ amount }) => Number(amount) === 0).map(({ code }) => code);
  const terms = { pricesIncludeTax: kept.prices_include_tax, exemptFrom: kept.tax_exemption ? untaxed : [] };
  const rates = quote.taxes.map((tax) => order.taxes.find(({ code }) => code === tax.code) ?? tax);
  const taxes = Object.fromEntries(rates.map(({ code, percent }) => [code, String(percent)]));
  /** @param {bigint} unitPrice */
  const totalAt = (unitPrice) => price([{ quantity: 1, unitPrice, taxes }], [], terms).total;
  let fitting = 0n;
  // An exemption takes included taxes off, so the price may be above the total.
  let tooHigh = 2n * most + 2n;
  while (tooHigh - fitting > 1n) {
    const tried = (fitting + tooHigh) / 2n;
    if (totalAt(tried) <= most) {
      fitting = tried;
    } else {
      tooHigh = tried;
    }
  }
  return { unitPrice: fitting, total: totalAt(fitting) };
}

/**
 * Return what `priceFee` gives on the terms that the till knows. It asks nobody, and so creates no product.
 * @param {bigint} most @param {Taxed} order @param {import("./basket.js").Shop} shop
 * @param {import("../catalogue.js").Product} product
 */
export function estimateFee(most, order, shop, product) {
  const lines = [{ id: 1, product, quantity: 1, price: "1" }];
  const { taxes, rates } = priceBasket({ ...EMPTY, lines }, shop, new Date());
  const quoted = Object.keys(taxes).map((code) => ({ code, percent: Number(rates[code]), amount: "0" }));
  return priceFee(most, order, { taxes: quoted, prices_include_tax: shop.prices_include_tax, tax_exemption: null });
}
