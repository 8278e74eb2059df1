// Warns before products are archived that open orders or kits have.

import { call } from "../../ui/api.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { findPromised, readAllOpenOrders } from "./activity.js";

const MAX_NAMED = 5;
const t = texts("products");

/** Return the warning for these products, or "" if they need none. @param {string[]} productIds */
export async function readArchiveWarning(productIds) {
  const warnings = await Promise.all([warnOfOrders(productIds), warnOfKits(productIds)]);
  return warnings.filter(Boolean).join(" ");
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
  const more = numbers.size > MAX_NAMED || !isComplete ? ["…"] : [];
  return t("retire_ordered", { numbers: [...[...numbers].slice(0, MAX_NAMED), ...more].join(", ") });
}
