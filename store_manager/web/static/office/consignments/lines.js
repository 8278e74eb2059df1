// The arithmetic of transfers and purchase orders, as far as the pages need it before the store answers.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { inStyleOrder, linesOfStyle, sharedValue } from "../../shared/families.js";
import { decimalInput, parseWhole } from "../../ui/formats.js";
import { COST_PLACES, parseCost, parseUnits, unitsInput } from "../goods/units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Product } from "../goods/catalogue.js" */
/** @typedef {Schema<"Transfer"> | Schema<"PurchaseOrder">} Consignment */
/** @typedef {Pick<Product, "product_id" | "name" | "sku" | "unit" | "price_per"> & Partial<Product>} Item */
/** @typedef {Partial<Pick<Consignment["items"][number], "product_id" | "name" | "sku" | "unit" | "price_per">>} Named */
/**
 * A line of a draft as it was typed. Without `packs`, `packSize` or `cost`, it has what follows from the rest.
 * @typedef {{ product: Item, quantity: string, packs?: string, packSize?: string, cost?: string }} DraftLine
 */

const MAX_UNITS = 1e9;

/** Return the product of a document's line. @param {Named} line */
export const itemOf = ({ product_id, name, sku, unit, price_per }) =>
  /** @type {Item} */ ({ product_id, name, sku, unit, price_per, options: null });

/** Read a typed quantity of at least one unit, or return null. @param {string} text @param {Item} product */
export function parseQuantity(text, product) {
  const units = parseUnits(text, product);
  return units && units <= MAX_UNITS ? units : null;
}

/** Return how far a document has come, as the name of a text. @param {Consignment} consignment */
export function stageOf({ status, steps, items }) {
  const has = (/** @type {string} */ action) => steps.some((step) => step.action === action);
  if (status !== "CLOSED") {
    return status === "DRAFT" ? "draft" : has("ARRIVAL") ? "partly" : "sent";
  }
  if (!has("DISPATCH")) {
    return "given_up";
  }
  if (items.some((line) => ("lost" in line ? line.lost > 0 : line.arrived - line.free < Number(line.quantity)))) {
    return "short";
  }
  return has("ARRIVAL") ? "arrived" : "recalled";
}

/** @param {string} name */
const plain = (name) => name.trim().replace(/\s+/g, " ");

/**
 * Return a line with its pack size, packs and cost. A product's pack size and purchase cost hold only for its own supplier.
 * @param {DraftLine} line @param {string[]} supplierNames Also its former ones.
 * @param {string} [lastPaid] @returns {Required<DraftLine>}
 */
export function withTerms(line, supplierNames, lastPaid) {
  const { product } = line;
  const isOwn =
    !product.supplier ||
    supplierNames.some(
      (name) => plain(String(product.supplier)).localeCompare(plain(name), "en", { sensitivity: "base" }) === 0,
    );
  const packSize = line.packSize ?? unitsInput(isOwn ? product.pack_size : null, product);
  const packs = Number(parseQuantity(line.quantity, product)) / Number(parseQuantity(packSize, product));
  return {
    ...line,
    packSize,
    packs: line.packs ?? (Number.isInteger(packs) && packs > 0 ? String(packs) : ""),
    cost: line.cost ?? decimalInput((isOwn ? product.purchase_cost : null) ?? lastPaid ?? product.cost),
  };
}

/** Return by product the last price paid in these orders. @param {Schema<"PurchaseOrder">[]} orders */
export function lastPrices(orders) {
  const paid = orders.flatMap(({ steps, items }) => {
    const kept = new Set(items.filter((line) => line.arrived > line.returned).map((line) => line.product_id));
    /** @type {Map<string, number>} The units that later steps have corrected, by product. */
    const corrected = new Map();
    return [...steps]
      .reverse()
      .flatMap((step) =>
        step.items.flatMap((item) => {
          const [units, gone] = [Number(item.quantity), corrected.get(String(item.product_id)) ?? 0];
          const change = step.action === "CORRECTION" ? units : step.action === "ARRIVAL" ? -units : 0;
          corrected.set(String(item.product_id), Math.max(gone + change, 0));
          const isPaid = kept.has(item.product_id) && Number(item.unit_cost) && units - gone > Number(item.free);
          return isPaid ? [{ ...item, at: String(step.made_at) }] : [];
        }),
      )
      .reverse();
  });
  return new Map(paid.sort((a, b) => a.at.localeCompare(b.at)).map((one) => [one.product_id, String(one.unit_cost)]));
}

/** Return the quantity of typed packs, as the content of its field. @param {string} packs @param {Required<DraftLine>} line */
export function quantityOfPacks(packs, { packSize, product }) {
  const units = Number(parseWhole(packs)) * Number(parseQuantity(packSize, product));
  return units > 0 ? unitsInput(units, product) : "";
}

/** The saved document, too, has a style's lines together. @param {DraftLine[]} lines */
const inOrder = (lines) => inStyleOrder(lines, (line) => line.product);

/** A variant that joins its style takes the cost that was typed for the others. @param {Item} product @param {DraftLine[]} lines @returns {DraftLine} */
function newLine(product, lines) {
  const cost = sharedValue(linesOfStyle(product, lines).map((line) => line.cost));
  return { product, quantity: "", ...(cost && { cost }) };
}

/** Set the quantity of a product, which may have no line yet. @param {DraftLine[]} lines @param {Item} product @param {string} quantity */
export function typeQuantity(lines, product, quantity) {
  const before = lines.find((line) => line.product.product_id === product.product_id);
  const changed = { ...(before ?? newLine(product, lines)), quantity, packs: undefined };
  return before ? lines.map((line) => (line === before ? changed : line)) : inOrder([...lines, changed]);
}

/** Add units to a product's line, and move the line to the top. @param {DraftLine[]} lines @param {Item} product @param {(line: DraftLine) => number | null} unitsOf */
export function addUnits(lines, product, unitsOf) {
  const before = lines.find((line) => line.product.product_id === product.product_id);
  const line = before ?? newLine(product, lines);
  const [sum, units] = [parseUnits(line.quantity || "0", product), unitsOf(line)];
  const quantity = sum === null || units === null ? line.quantity : unitsInput(sum + units, product);
  return inOrder([{ ...line, quantity, packs: undefined }, ...lines.filter((other) => other !== before)]);
}

/** Return what a line costs in minor units, or null while it is incomplete. @param {Pick<Required<DraftLine>, "product" | "quantity" | "cost">} line @param {number} places */
export function amountOf({ product, quantity, cost }, places) {
  const [units, unitCost] = [parseQuantity(quantity, product), parseCost(cost)];
  if (units === null || unitCost === null) {
    return null;
  }
  const divisor = BigInt(product.price_per ?? 1) * 10n ** BigInt(COST_PLACES - places);
  return (2n * toUnits(unitCost, COST_PLACES) * BigInt(units) + divisor) / (2n * divisor);
}

/** Add up amounts. The sum is null if one of them is unknown. @param {(string | null | undefined)[]} amounts */
export const sumOf = (amounts) =>
  amounts.every(Boolean)
    ? toDecimal(
        amounts.reduce((total, amount) => total + toUnits(String(amount), COST_PLACES), 0n),
        COST_PLACES,
      )
    : null;
