// The till's arithmetic passes the worked examples of the server. `tests/unit/money/test_till_pricing.py` compares random sales.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { sum, toDecimal, toUnits } from "../../store_manager/web/static/shared/amounts.js";
import { ratesAt } from "../../store_manager/web/static/till/basket/basket.js";
import { price } from "../../store_manager/web/static/till/basket/pricing.js";
import { applyTenders, equalShares, paymentOf, roundSums } from "../../store_manager/web/static/till/basket/tenders.js";

const { examples } = JSON.parse(readFileSync(new URL("../support/money_examples.json", import.meta.url), "utf8"));

function figuresOf(sale) {
  const places = new Intl.NumberFormat("en", { style: "currency", currency: sale.currency }).resolvedOptions()
    .maximumFractionDigits;
  const units = (amount) => (amount ? toUnits(amount, places) : undefined);
  const taxes = Object.entries(sale.tax_percent ?? {}).map(([code, rates]) => ({
    code,
    rates:
      typeof rates === "string"
        ? [{ percent: rates }]
        : Object.entries(rates).map(([from, percent]) => ({ from, percent })),
  }));
  const rates = ratesAt({ taxes, timezone: sale.timezone ?? "UTC" }, new Date(sale.placed_at ?? 0));
  const priced = price(
    sale.lines.map((line) => ({
      quantity: line.quantity,
      unitPrice: units(line.price),
      pricePer: line.price_per,
      taxes: Object.fromEntries(line.taxes.map((code) => [code, rates[code]])),
    })),
    (sale.discounts ?? []).map(({ percent, amount, line }) => ({
      percent,
      amount: units(amount),
      line: line && line - 1,
    })),
    { pricesIncludeTax: sale.prices_include_tax, exemptFrom: sale.exempt_from ?? [] },
  );
  const figures = {};
  const note = (prefix, values) => {
    for (const [name, value] of Object.entries(values)) {
      figures[prefix + name] = toDecimal(value, places);
    }
  };
  note("", {
    total: priced.total,
    net: priced.total - sum(Object.values(priced.taxes)),
    discount: sum(priced.discounts),
  });
  note("tax.", priced.taxes);
  for (const [index, { discount, payable, taxes: shares }] of priced.lines.entries()) {
    note(`line.${index + 1}.`, { discount, payable });
    note(`line.${index + 1}.tax.`, shares);
  }
  const tenders = (sale.payments ?? []).map(({ tendered, amount, balance }) => ({
    method: tendered ? "CASH" : "CARD",
    offered: units(tendered ?? amount ?? balance) ?? priced.total,
  }));
  let due = priced.total;
  for (const [index, paid] of applyTenders(due, tenders, units(sale.cash_step) ?? 0n).paid.entries()) {
    const { amount, rounding, change, offered } = paid;
    due -= amount;
    note(`payment.${index + 1}.`, { amount, rounding, change, collected: amount + rounding });
    note(`payment.${index + 1}.`, { due_after: due, balance_after: offered - amount });
  }
  return figures;
}

for (const { name, given, expected } of examples) {
  // Only the server computes refunds.
  const wanted = Object.entries(expected).filter(([figure]) => !/^(return|refunded)/.test(figure));
  if (wanted.length) {
    test(`the example ${name} is right to the cent`, () => {
      const figures = figuresOf(given);
      assert.deepEqual(
        wanted.map(([figure]) => [figure, figures[figure]]),
        wanted,
      );
    });
  }
}

test("a gift card, a bank card and rounded cash pay one total", () => {
  const tenders = [
    { method: "GIFT_CARD", offered: 500n, source: "CODE" },
    { method: "CARD", offered: 300n },
    { method: "CASH", offered: 2000n },
  ];
  const { paid, due, change } = applyTenders(1148n, tenders, 5n);
  assert.deepEqual([due, change], [0n, 1650n]);
  assert.deepEqual(
    paid.map((one) => paymentOf(one, 2)),
    [
      { method: "GIFT_CARD", amount: "5.00", gift_card: "CODE" },
      { method: "CARD", amount: "3.00" },
      { method: "CASH", amount: "3.48", tendered: "20.00" },
    ],
  );
  assert.deepEqual(roundSums(1148n, 5n, 2), [1500n, 2000n, 5000n]);
});

test("a share of a split payment can be paid in coins, and is neither nothing nor everything", () => {
  const amounts = (due, step) => equalShares(due, step).map(({ amount }) => amount);
  assert.deepEqual(amounts(3449n, 5n), [1725n, 1150n, 860n]);
  assert.deepEqual(amounts(10000n, 0n), [5000n, 3333n, 2500n]);
  assert.deepEqual(amounts(7n, 5n), [5n]);
  assert.deepEqual(amounts(1n, 0n), []);
});
