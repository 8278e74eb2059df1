// Warns before products are archived that have stock or packs, or that open orders, purchase orders or kits have.

import { call } from "../../ui/api.js";
import { isChain, locationName, ownLocations } from "../../ui/locations.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";
import { expectedOf, findPromised, PAGE_SIZE, readAllOpenOrders, readAllPurchases } from "./activity.js";

/** @import { Product } from "../goods/catalogue.js" */

const MAX_NAMED = 5;
const t = texts("products");

/** @param {string[]} names @param {boolean} [isComplete] */
const nameSome = (names, isComplete = true) =>
  [...names.slice(0, MAX_NAMED), ...(names.length > MAX_NAMED || !isComplete ? ["…"] : [])].join("; ");

/** Return the warning for these products, or "" if they need none. `others` must have their packs. @param {Product[]} products @param {Product[]} others */
export async function readArchiveWarning(products, others) {
  const ids = products.map((product) => product.product_id);
  const warnings = [
    warnOfStock(products),
    warnOfPacks(ids, others),
    warnOfPurchases(ids),
    warnOfOrders(ids),
    warnOfKits(ids),
  ];
  return (await Promise.all(warnings)).filter(Boolean).join(" ");
}

/** It reads only until it has more stocks than it names. @param {Product[]} products */
async function warnOfStock(products) {
  const tracked = products.filter((product) => product.tracked !== false);
  /** @type {string[]} */
  const names = [];
  for (let start = 0; start < tracked.length && names.length <= MAX_NAMED; start += PAGE_SIZE) {
    const some = tracked.slice(start, start + PAGE_SIZE);
    const found = await Promise.all(
      ownLocations().map(({ location }) => nameStocks(some, location, products.length > 1)),
    );
    names.push(...found.flat());
  }
  return names.length > 0 ? t("retire_in_stock", { names: nameSome(names) }) : "";
}

/** @param {Product[]} products @param {string} location @param {boolean} namesProducts */
async function nameStocks(products, location, namesProducts) {
  const ids = products.map((product) => product.product_id).join();
  const { stocks } = await call("GET", "/stocks", { query: { ids, location } });
  return products.flatMap((product) => {
    const units = stocks.find((stock) => stock.product_id === product.product_id)?.quantity ?? 0;
    const where = [namesProducts && nameOf(product), isChain() && locationName(location)].filter(Boolean).join(", ");
    return units > 0 ? showUnits(units, product) + (where && ` (${where})`) : [];
  });
}

/** @param {string[]} productIds @param {Product[]} others */
function warnOfPacks(productIds, others) {
  const archived = new Set(productIds);
  const names = others.filter((one) => archived.has(one.pack_of ?? "") && !archived.has(one.product_id)).map(nameOf);
  return names.length > 0 ? t("retire_packs", { names: nameSome(names) }) : "";
}

/** @param {string[]} productIds */
async function warnOfPurchases(productIds) {
  if (!may("list_purchase_orders")) {
    return "";
  }
  const archived = new Set(productIds);
  const { rows, isComplete } = await readAllPurchases();
  const numbers = rows
    .filter((order) => order.items.some((item) => archived.has(item.product_id) && expectedOf(order, item) > 0))
    .map((order) => order.number);
  if (numbers.length === 0) {
    return isComplete ? "" : t("retire_many_purchases");
  }
  return t("retire_purchased", { numbers: nameSome(numbers, isComplete) });
}

/** @param {string[]} productIds */
async function warnOfKits(productIds) {
  const { promotions = [] } = may("list_promotions") ? await call("GET", "/promotions") : {};
  const names = promotions
    .filter(({ barcode, status }) => barcode && status !== "ENDED")
    .filter(({ parts }) => parts.some((part) => productIds.includes(part.products[0])))
    .map((kit) => kit.name);
  return names.length > 0 ? t("retire_in_kits", { names: names.join(", ") }) : "";
}

/** @param {string[]} productIds */
async function warnOfOrders(productIds) {
  if (!may("list_orders")) {
    return "";
  }
  const { rows, isComplete } = await readAllOpenOrders();
  const numbers = new Set(productIds.flatMap((id) => findPromised(rows, id)).map(({ order }) => order.number));
  if (numbers.size === 0) {
    return isComplete ? "" : texts("records")("only_newest_orders");
  }
  return t("retire_ordered", { numbers: nameSome([...numbers], isComplete) });
}
