// Says in one sentence what a promotion does, and when and where.

import { toDecimal } from "../../shared/amounts.js";
import { call } from "../../ui/api.js";
import { date, money, number, shopClock } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { locationName } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { shop } from "../../ui/session.js";
import { language, texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { countNamed, hasTiers } from "./sorts.js";

/** @import { Deal, Goods, Part, Step } from "./sorts.js" */

const t = texts("promotions");

/** A sentence counts the products of a longer list. */
export const MAX_NAMED = 3;

/** By the product's id. @type {Map<string, string>} */
export const productNames = new Map();
/** The API does not tell the names of these products. @type {Set<string>} */
const archivedIds = new Set();

/** Read the names of these products, and draw the component again. One that can't be read stays unknown. @param {string[]} ids */
export function useProductNames(ids) {
  /** @param {string} product_id */
  const read = (product_id) =>
    call("GET", "/products/{product_id}", { path: { product_id }, quiet: true }).then(
      (product) => productNames.set(product_id, nameOf(product)),
      (error) => error.code === "PRODUCT_NOT_FOUND" && archivedIds.add(product_id),
    );
  useLoad(() => Promise.all([...new Set(ids)].filter((id) => !productNames.has(id)).map(read)), [ids.join()]);
}

/** @param {string} id */
export const productName = (id) => productNames.get(id) ?? t(archivedIds.has(id) ? "archived_product" : "some_product");

/** @param {string[]} names @param {"conjunction" | "disjunction"} type */
const join = (names, type = "conjunction") => new Intl.ListFormat(language, { type }).format(names);

/** @param {Goods} goods @param {"conjunction" | "disjunction"} [type] */
function nameGoods({ categories, brands, tags, families, products }, type) {
  const named = products.length > MAX_NAMED ? [t("products", { count: products.length })] : products.map(productName);
  return join([...categories, ...brands, ...tags, ...families, ...named], type);
}

/** @param {Part[]} parts */
const nameParts = (parts) =>
  join(
    parts.map((part) =>
      t(countNamed(part) ? "part" : "any_part", { count: part.count, goods: nameGoods(part, "disjunction") }),
    ),
  );

/** @param {{ percent?: number | null, amount?: string | null }} saving */
export const nameSaving = ({ percent, amount }) =>
  amount ? money(amount) : t("percent_of", { percent: number(percent ?? 0) });

/** Return the currency's minor unit, such as 0.01. */
export const leastAmount = () => toDecimal(1n, shop()?.decimal_places ?? 2);

/** @param {Deal} deal @param {string} goods Empty for all. */
function describeTiers({ sort, steps = [], groups = [] }, goods) {
  /** @param {Step} step @param {string} name */
  const say = ({ from, percent, price }, name) =>
    t(`${name}_${price === null ? "percent" : "price"}`, {
      goods: goods || t("everything"),
      groups: join(groups),
      from: number(from),
      saving: nameSaving({ percent }),
      price: money(price ?? 0),
    });
  if (sort === "trade") {
    return say(steps[0], "says_trade");
  }
  const rising = [...steps].sort((one, other) => one.from - other.from).map((step) => say(step, "says_step"));
  const offer = t("says_quantity", { goods: goods || t("all_goods"), steps: rising.join(", ") });
  return groups.length > 0 ? `${offer} ${t("only_for", { groups: join(groups) })}` : offer;
}

/** @param {Deal} deal */
export function describe(deal) {
  const { sort, parts, percent, price, minimum, paid } = deal;
  const goods = countNamed(parts[0]) ? nameGoods(parts[0]) : "";
  const values = { goods, saving: nameSaving(deal), minimum: money(minimum ?? 0), bought: parts[0].count, paid };
  if (hasTiers(sort)) {
    return describeTiers(deal, goods);
  }
  if (sort === "bundle" || sort === "kit") {
    return t(`says_${sort}`, { parts: nameParts(parts), price: money(price ?? 0) });
  }
  if (sort === "get") {
    const [bought, got] = [false, true].map((wanted) => nameParts(parts.filter((one) => one.isReduced === wanted)));
    return t(bought ? (percent === 100 ? "says_free" : "says_get") : "says_together", { ...values, bought, got });
  }
  const name = sort === "each" && deal.amount ? "says_each_amount" : `says_${sort}`;
  return t(goods ? name : `${name}_all`, values);
}

/** Return a moment on the clock of the shop's settings, as 2026-11-22T12:00. @param {string | number} moment */
export const clockOf = (moment) => shopClock(moment, shop()?.timezone);

/** A promotion that ends at midnight has run until the day before. @param {string | null} moment @param {boolean} isEnd */
const dayOf = (moment, isEnd) => moment && date(clockOf(Date.parse(moment) - Number(isEnd)).slice(0, 10));

/** @param {{ starts_at: string | null, ends_at: string | null }} promotion */
export function describeDates({ starts_at, ends_at }) {
  const [from, until] = [dayOf(starts_at, false), dayOf(ends_at, true)];
  return t(from && until ? "from_until" : from ? "from" : until ? "until" : "no_end", { from, until });
}

/** Return the limits to locations and to a code, each as a sentence. @param {{ locations: string[], code: string | null }} promotion */
export const describeLimits = ({ locations, code }) =>
  [locations.length > 0 && t("only_at", { names: join(locations.map(locationName)) }), code && t("only_with", { code })]
    .filter(Boolean)
    .join(" ");

const MARKS = { RUNNING: "mark good", SCHEDULED: "mark warn", ENDED: "mark" };

/** @param {{ status: keyof typeof MARKS }} promotion */
export const statusMark = ({ status }) => h("span", { class: MARKS[status] }, t(status));
