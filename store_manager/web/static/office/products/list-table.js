// The table of the product list. A family is one row, which opens to its variants.

import { money, number } from "../../ui/formats.js";
import { currentLocation } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { salePriceOf } from "../goods/catalogue.js";
import { showPrice, showUnits } from "../goods/units.js";
import { stateOf } from "../stock/urgency.js";
import { familyUrl } from "./combinations.js";
import { photoUrl } from "./photo.js";
import { rowOf } from "./rows.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Figure, Figures } from "./figures.js" */
/** @import { Row } from "./rows.js" */
/** @typedef {{ selected: Set<string>, select: (ids: Set<string>) => void, all: Product[] }} Selection */
/**
 * @typedef {object} Props
 * @property {Row[]} rows
 * @property {Figures} figures
 * @property {{ sort: string, isDescending: boolean, sortBy: (name: string) => void }} order
 * @property {{ opened: string[], setOpened: (keys: string[]) => void }} folding
 * @property {Selection | null} selection
 */

const t = texts("products");

/** @param {Props} props */
export function ProductTable({ rows, figures, order, folding: { opened, setOpened }, selection }) {
  /** A phone leaves out the wide columns, and shows the stock under the name. @type {[string, string, (row: Row) => any][]} */
  const all = [
    ["category", "wide soft", (row) => row.products[0].category],
    ["stock", "number wide", (row) => stockCell(row, figures)],
    ["price", "number", (row) => pricesCell(row, figures.price)],
    ["margin", "number wide", (row) => marginCell(row, figures.margin)],
  ];
  const columns = all.filter(([name]) => name !== "margin" || may("report_margins"));

  /** @param {string} name @param {string} look */
  function title(name, look) {
    const direction = name === order.sort ? (order.isDescending ? "descending" : "ascending") : undefined;
    const button = h("button", { type: "button", onClick: () => order.sortBy(name) }, t(name));
    return h("th", { scope: "col", class: look, "aria-sort": direction }, button);
  }

  /** @param {Row} row @param {boolean} isVariant */
  function line(row, isVariant) {
    const [first] = row.products;
    const isOpen = opened.includes(row.key);
    const onClick = () => setOpened(isOpen ? opened.filter((key) => key !== row.key) : [...opened, row.key]);
    const label = isVariant ? Object.values(first.options ?? {}).join(", ") : row.name;
    const isFamily = row.products.length > 1;
    const name = h(
      "div",
      { class: "named" },
      isFamily
        ? h("button", { type: "button", class: "fold", "aria-expanded": isOpen, onClick }, label)
        : h("a", { href: href("products", first.product_id) }, label),
      h(
        "span",
        { class: isFamily ? "soft small" : "soft small wide" },
        isFamily ? t("variant_count", { count: row.products.length }) : first.sku,
      ),
      h("span", { class: "on-phone small" }, stockCell(row, figures, true)),
    );
    return h(
      "tr",
      { key: row.key, class: isVariant ? "variant" : "" },
      selection && h("td", { class: "pick" }, checkbox(selection, row.products, t("select", { name: row.name }))),
      h("td", null, h("div", { class: "pictured" }, thumbnail(row), name)),
      columns.map(([, look, cell]) => h("td", { class: look }, cell(row))),
    );
  }

  /** @param {Row} row */
  const variants = (row) => [
    ...row.products.map((product) => line(rowOf(product), true)),
    may("batch_products") &&
      h(
        "tr",
        { key: `${row.key} add`, class: "variant" },
        h("td", null),
        h("td", { colSpan: columns.length + 1 }, h("a", { href: familyUrl(row.name) }, t("add_variant"))),
      ),
  ];

  const head = h(
    "tr",
    null,
    selection && h("td", { class: "pick" }, checkbox(selection, selection.all, t("select_all"))),
    title("name", ""),
    columns.map(([name, look]) => title(name, look)),
  );
  const body = rows.flatMap((row) => [line(row, false), ...(opened.includes(row.key) ? variants(row) : [])]);
  return h(
    "div",
    { class: "scroll table product-list", role: "group", "aria-label": t("title"), tabIndex: 0 },
    h("table", null, h("thead", null, head), h("tbody", null, body)),
  );
}

/** @param {Selection} selection @param {Product[]} products @param {string} label */
function checkbox({ selected, select }, products, label) {
  const count = selected.size && products.filter((product) => selected.has(product.product_id)).length;
  const checked = count > 0 && count === products.length;
  function onChange() {
    const ids = new Set(selected);
    for (const { product_id } of products) {
      checked ? ids.delete(product_id) : ids.add(product_id);
    }
    select(ids);
  }
  const state = { checked, indeterminate: count > 0 && !checked, disabled: products.length === 0 };
  return h("label", null, h("input", { type: "checkbox", "aria-label": label, ...state, onChange }));
}

/** @param {Row} row */
function thumbnail({ name, products }) {
  const pictured = products.find((product) => product.photo_id);
  return pictured
    ? h("img", { class: "thumbnail", src: photoUrl(pictured), alt: "", loading: "lazy" })
    : h("span", { class: "thumbnail initial", "data-initial": [...name][0], "aria-hidden": "true" });
}

/** Return the lowest and the highest figure of a row, or only one if they look alike. @param {Row} row @param {Figure} figure @param {(value: number) => string} show */
function rangeOf({ products }, figure, show) {
  const values = products.flatMap((product) => figure(product) ?? []);
  return values.length ? [...new Set([Math.min(...values), Math.max(...values)].map(show))] : [];
}

/** @param {Row} row @param {Figure} price */
function pricesCell(row, price) {
  const range = rangeOf(row, price, (value) => money(value));
  return range.length > 1 ? t("price_from", { price: range[0] }) : priceCell(row.products[0]);
}

/** @param {Row} row @param {Figure} margin */
function marginCell(row, margin) {
  const range = rangeOf(row, margin, (value) => number(value, 0));
  const isLoss = row.products.some((product) => Number(margin(product)) < 0);
  return range.length > 0 && h("span", { class: isLoss ? "mark bad" : "" }, t("percent", { value: range.join("–") }));
}

/** @param {Row} row @param {Figures} figures */
function stockCell({ products }, { stock, isCounted }, isWorded = false) {
  // The sum of a family would count the units of a pack twice.
  const kept = products.filter((product) => stock(product) !== null && !(product.pack_of && products.length > 1));
  if (kept.length === 0) {
    return null;
  }
  if (!kept.some(isCounted)) {
    return h("span", { class: "mark" }, texts("stock")("state_uncounted"));
  }
  const states = kept.map((one) => stateOf(/** @type {any} */ ({ ...one, counted: true, available: stock(one) })));
  const units = showUnits(
    kept.reduce((sum, product) => sum + Number(stock(product)), 0),
    kept[0],
  );
  const state = states.every((one) => one === "out") ? "out" : states.some(Boolean) && "low";
  return h(
    "span",
    { class: "available" },
    state && h("span", { class: `mark ${state === "out" ? "bad" : "warn"}` }, texts("stock")(`state_${state}`)),
    state !== "out" && (isWorded ? t("in_stock", { units }) : units),
  );
}

/** The price at the current location. @param {Product} product */
export function priceCell(product) {
  if (product.open_price) {
    return h("span", { class: "open-price" }, t("price_is_open"));
  }
  const price = product.prices?.[currentLocation()] ?? product.price;
  const salePrice = salePriceOf({ ...product, price });
  const regular = showPrice(price, product);
  return salePrice
    ? h("div", { class: "named" }, showPrice(salePrice, product), h("s", { class: "soft small" }, regular))
    : regular;
}
