/** @typedef {import("../../ui/api.js").Schema<"Buyer">} Buyer */
/** @typedef {Buyer & { sales: Buyer[] }} BuyerRow A customer's latest sale, with the quantity of all their `sales`. */

/** Return one row for each customer, so that nobody is called twice. @param {Buyer[]} sales Newest first. @returns {BuyerRow[]} */
export function rowsByCustomer(sales) {
  /** @type {Map<string, BuyerRow>} */
  const rows = new Map();
  for (const sale of sales) {
    const row = rows.get(sale.user_id) ?? { ...sale, quantity: 0, sales: [] };
    row.quantity += sale.quantity;
    row.sales.push(sale);
    rows.set(sale.user_id, row);
  }
  return [...rows.values()];
}
