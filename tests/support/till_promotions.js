// Prices the baskets on standard input as the till does, for `tests/unit/money/test_savings.py`.

import { readFileSync } from "node:fs";
import { toDecimal, toUnits } from "../../store_manager/web/static/shared/amounts.js";
import { identityOf, identityOfCategory } from "../../store_manager/web/static/shared/identities.js";
import { price } from "../../store_manager/web/static/till/basket/pricing.js";
import { offersOf, savingsToSend } from "../../store_manager/web/static/till/basket/promotions.js";

const { promotions, baskets, names } = JSON.parse(readFileSync(0, "utf8"));
const results = baskets.map(({ lines, chosen, discounts, pricesIncludeTax, customerGroup }) => {
  const offers = offersOf(
    chosen.map((index) => promotions[index]),
    { at: 0, location: "main", places: 2, codes: ["A", "B", "C"], customerGroup },
  );
  const sold = lines.map((line) => ({ ...line, unitPrice: toUnits(line.unitPrice, 2) }));
  const priceWith = (some) => price(sold, discounts, { pricesIncludeTax, exemptFrom: [], offers: some });
  const { savings, total } = priceWith(offers);
  const kits = savings.map(({ offer }) => offer).filter((offer) => offer.kitPieces);
  return {
    savings: savingsToSend(savings, 2).map(({ name, line, amount }) => [name, line, amount]),
    total: toDecimal(total, 2),
    withoutEachKit: kits.map((kit) => toDecimal(priceWith(offers.filter((one) => one !== kit)).total, 2)),
  };
});
process.stdout.write(JSON.stringify({ results, names: names.map((one) => [identityOf(one), identityOfCategory(one)]) }));
