// Prices the baskets on standard input as the till does, for `tests/support/rules/promotion_examples.py`.

import { readFileSync } from "node:fs";
import { toDecimal, toUnits } from "../../store_manager/web/static/shared/amounts.js";
import { identityOf, identityOfCategory } from "../../store_manager/web/static/shared/identities.js";
import { Budget } from "../../store_manager/web/static/till/basket/contenders.js";
import { price } from "../../store_manager/web/static/till/basket/pricing.js";
import { offersOf, savingsOf, savingsToSend } from "../../store_manager/web/static/till/basket/promotions.js";

const { promotions, baskets, names } = JSON.parse(readFileSync(0, "utf8"));
const results = baskets.map(({ lines, chosen, discounts, pricesIncludeTax, customerGroup }) => {
  const offers = offersOf(
    chosen.map((index) => promotions[index]),
    { at: 0, location: "main", places: 2, codes: ["A", "B", "C"], customerGroup },
  );
  const sold = lines.map((line) => ({
    ...line,
    unitPrice: toUnits(line.unitPrice, 2),
    regularPrice: line.regularPrice && toUnits(line.regularPrice, 2),
  }));
  const { savings, total } = price(sold, discounts, { pricesIncludeTax, exemptFrom: [], offers });
  const budget = new Budget();
  savingsOf(sold, offers, undefined, budget);
  return {
    savings: savingsToSend(savings, 2).map(({ name, line, amount }) => [name, line, amount]),
    total: toDecimal(total, 2),
    stepsLeft: budget.left,
  };
});
process.stdout.write(JSON.stringify({ results, names: names.map((one) => [identityOf(one), identityOfCategory(one)]) }));
