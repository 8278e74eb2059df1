// Prices the sales on standard input with the till's arithmetic, for `tests/unit/money/test_till_pricing.py`. Amounts are cents.

import { readFileSync } from "node:fs";
import { payCash, price } from "../../store_manager/web/static/till/basket/pricing.js";

const AMOUNTS = ["unitPrice", "amount", "tendered", "step"];
const sales = JSON.parse(readFileSync(0, "utf8"), (name, value) => (AMOUNTS.includes(name) ? BigInt(value) : value));
const results = sales.map((sale) => {
  const { savings: _, ...priced } = price(sale.lines, sale.discounts, sale);
  return { ...priced, cash: payCash(priced.total, sale.tendered, sale.step) };
});
process.stdout.write(JSON.stringify(results, (_, value) => (typeof value === "bigint" ? Number(value) : value)));
