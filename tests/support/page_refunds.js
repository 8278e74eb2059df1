// Prints what the pages announce for the returns on standard input, for `test_offline_equals_online.py`. Amounts are cents.

import { readFileSync } from "node:fs";
import { refundFor, splitByMethod } from "../../store_manager/web/static/shared/orders/refunds.js";

const results = JSON.parse(readFileSync(0, "utf8")).map(({ order, line }) => {
  const refund = refundFor(order, [{ line, quantity: 1 }], 2);
  return Object.fromEntries(splitByMethod(order, refund, 2));
});
process.stdout.write(JSON.stringify(results, (_, value) => (typeof value === "bigint" ? Number(value) : value)));
