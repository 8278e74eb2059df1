// Writes the requests that a till sends for the basket on standard input. The argument is the folder of its scripts.

import { readFileSync } from "node:fs";

const load = (path) => import(`${process.argv[2]}/${path}.js`);
const { add, EMPTY, priceBasket } = await load("basket/basket");
const { compact } = await load("catalogue");
const { saleRequestsOf } = await load("offline/slips");

const { shop, promotions, customer, goods } = JSON.parse(readFileSync(0, "utf8"));
const now = new Date();
const basket = goods.reduce(
  (filled, { product, quantity }) => add(filled, { product: compact(product), quantity }, now),
  { ...EMPTY, customer },
);
const priced = priceBasket(basket, { ...shop, campaign: { promotions, at: now.getTime(), location: "main" } }, now);
const sale = { payments: [{ method: "CARD" }], places: shop.decimal_places, at: now.toISOString() };
process.stdout.write(JSON.stringify(saleRequestsOf(basket, priced, sale)));
