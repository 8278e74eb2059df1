// The sorts of promotions that an owner knows, and how they map onto the kinds of the API. No DOM.

/**
 * @typedef {"each" | "multi" | "get" | "bundle" | "kit" | "spend" | "quantity" | "trade"} Sort
 * @typedef {{ from: number, percent: number | null, price: string | null }} Step
 * @typedef {{ categories: string[], brands: string[], tags: string[], families: string[], products: string[] }} Goods With empty lists, all goods.
 * @typedef {Goods & { count: number, isReduced: boolean }} Part `count` has a meaning only in a group.
 *
 * @typedef {object} Deal What a promotion does, without its name, dates, locations and code.
 * @property {Sort} sort
 * @property {Part[]} parts Those that are reduced come last. Only "get" has such parts.
 * @property {number | null} percent
 * @property {string | null} amount
 * @property {string | null} price
 * @property {string | null} minimum
 * @property {number | null} paid How many units of a "multi" are paid.
 * @property {Step[]} [steps] Only tiers have them. A "trade" has one, from 1.
 * @property {string[]} [groups] The customer groups of tiers. Without any, they are for everybody.
 *
 * @typedef {Goods & Pick<Deal, "percent" | "amount" | "price" | "minimum"> & {
 *   kind: "each" | "group" | "spend" | "tiers", parts: (Goods & { count: number })[], discounted: number | null,
 *   steps?: Step[], customer_groups?: string[] }} Terms
 */

/** @type {Sort[]} */
export const SORTS = ["each", "multi", "get", "bundle", "kit", "quantity", "trade", "spend"];

/** @param {string} sort */
export const hasTiers = (sort) => sort === "quantity" || sort === "trade";

/** @type {Goods} */
export const ALL_GOODS = { categories: [], brands: [], tags: [], families: [], products: [] };

/** @param {Goods} goods @returns {Goods} */
export const goodsOf = ({ categories, brands, tags, families, products }) => ({
  categories,
  brands,
  tags,
  families,
  products,
});

/** @param {Goods} goods */
export const countNamed = (goods) => Object.values(goodsOf(goods)).flat().length;

/** Return the parts with which a sort begins. @param {Sort} sort @param {Goods} goods @returns {Part[]} */
export function firstParts(sort, goods) {
  if (sort === "kit") {
    return [];
  }
  const first = { ...goodsOf(goods), count: sort === "multi" ? 3 : 1, isReduced: false };
  return sort === "get" ? [first, { ...first, isReduced: true }] : [first];
}

/** @param {Terms & { barcode?: string | null }} terms @returns {Deal} */
export function dealOf(terms) {
  const { kind, percent, amount, price, minimum, parts } = terms;
  const values = { percent, amount, price, minimum, paid: null };
  if (kind === "tiers") {
    const { steps = [], customer_groups: groups = [] } = terms;
    const sort = groups.length > 0 && steps.length === 1 && steps[0].from === 1 ? "trade" : "quantity";
    return { ...values, sort, parts: firstParts(sort, terms), steps, groups };
  }
  if (kind !== "group") {
    return { ...values, sort: kind, parts: firstParts(kind, terms) };
  }
  const plain = parts.map((part) => ({ ...goodsOf(part), count: part.count, isReduced: false }));
  const paid = parts.reduce((total, part) => total + part.count, 0) - (terms.discounted ?? 0);
  if (price !== null) {
    return { ...values, sort: terms.barcode ? "kit" : "bundle", parts: plain };
  }
  if (parts.length === 1 && percent === 100 && paid > 0) {
    return { ...values, sort: "multi", parts: plain, paid };
  }
  // The last units of a group are the reduced ones, so they may begin inside a part.
  let unpaid = paid;
  const split = plain.flatMap((part) => {
    const count = Math.min(unpaid, part.count);
    unpaid -= count;
    return [
      { ...part, count },
      { ...part, count: part.count - count, isReduced: true },
    ];
  });
  return { ...values, sort: "get", parts: split.filter((part) => part.count > 0) };
}

/**
 * Return the fields of the API that say what a promotion does, with null or [] for those that it must not have.
 * @param {Deal} deal @returns {Terms}
 */
export function termsOf({ sort, parts, percent, amount, price, minimum, paid, steps, groups }) {
  const noFigures = { percent: null, amount: null, price: null, minimum: null, discounted: null };
  const none = { ...ALL_GOODS, ...noFigures, parts: [], steps: [], customer_groups: [] };
  if (hasTiers(sort)) {
    return { ...none, ...goodsOf(parts[0]), kind: "tiers", steps, customer_groups: groups };
  }
  if (sort === "each" || sort === "spend") {
    return { ...none, ...goodsOf(parts[0]), kind: sort, percent, amount, minimum: sort === "spend" ? minimum : null };
  }
  const group = { ...none, parts: parts.map((part) => ({ ...goodsOf(part), count: part.count })) };
  if (sort === "bundle" || sort === "kit") {
    return { ...group, kind: "group", price };
  }
  if (sort === "multi") {
    return { ...group, kind: "group", percent: 100, discounted: parts[0].count - (paid ?? 0) };
  }
  const discounted = parts.reduce((total, part) => total + (part.isReduced ? part.count : 0), 0);
  return { ...group, kind: "group", percent, discounted };
}
