// Tiles for products without a barcode at hand: those sold most on this device, or those of a category.

import { ROOT } from "../ui/api.js";
import { Empty } from "../ui/notice.js";
import { h, useMemo, useState } from "../ui/preact.js";
import { pageUrl } from "../ui/routes.js";
import { language, texts } from "../ui/texts.js";
import { nameOf } from "./catalogue.js";
import { focusField } from "./input-guards.js";
import { shelfPrice } from "./product-text.js";

/** @import {Product} from "./catalogue.js" */

const t = texts("counter");

const PLACE = `${ROOT}/till/sold`;
const PICKS = 12;
const MAX_TILES = 60;
const MAX_COUNTED = 300;
const { compare } = new Intl.Collator(language, { numeric: true });

/** @returns {Map<string, number>} */
const readCounts = () => new Map(JSON.parse(localStorage.getItem(PLACE) ?? "[]"));

/** Read once, so that the tiles keep their places while the page is open. */
const countsAtStart = readCounts();

/** @param {import("./basket/basket.js").Basket} basket */
export function countSold({ lines }) {
  const counts = readCounts();
  for (const { product } of lines) {
    const count = counts.get(product.product_id) ?? 0;
    counts.delete(product.product_id);
    counts.set(product.product_id, count + 1);
  }
  try {
    localStorage.setItem(PLACE, JSON.stringify([...counts].slice(-MAX_COUNTED)));
  } catch {
    // The sale is made; only the order of the tiles is lost.
  }
}

/** Return a tile for each product or family, in the order of their names. @param {Product[]} all @param {string} category */
function tilesOf(all, category) {
  const countOf = (/** @type {Product} */ product) => countsAtStart.get(product.product_id) ?? 0;
  const often = all.filter(countOf).sort((one, other) => countOf(other) - countOf(one));
  const shown = category ? all.filter((one) => one.category === category) : [...often, ...all.slice(0, 10 * PICKS)];
  const firsts = [...new Map(shown.map((product) => [product.family ?? product.product_id, product])).values()];
  const tiles = (category ? firsts : firsts.slice(0, PICKS)).map((product) => ({
    name: product.family ?? nameOf(product),
    product,
  }));
  return tiles.sort((one, other) => compare(one.name, other.name));
}

/** @param {{till: import("./till.js").Till}} props */
export function Picks({ till }) {
  const { catalogue, hasAllProducts } = till.copy;
  const [category, setCategory] = useState("");
  const { tiles, categories } = useMemo(() => {
    const all = catalogue.products;
    const names = new Set(all.map((product) => product.category ?? ""));
    return { tiles: tilesOf(all, category), categories: [...names].filter(Boolean).sort(compare) };
  }, [catalogue.revision, category]);
  if (tiles.length === 0 && !category) {
    const link =
      till.may("create_product") &&
      h("a", { class: "button", href: `${pageUrl("/office")}#/products` }, t("add_products"));
    return h("div", { class: "picks" }, hasAllProducts && h(Empty, { title: t("no_products") }, link));
  }

  /** @param {Product} product */
  function choose(product) {
    focusField();
    const variants = product.family ? catalogue.products.filter((one) => one.family === product.family) : [];
    if (product.family && variants.length > 1) {
      till.cart.offer(
        product.family,
        variants.sort((one, other) => compare(nameOf(one), nameOf(other))),
      );
    } else {
      till.cart.pick({ product });
    }
  }
  return h(
    "section",
    { class: "picks stack", "aria-label": t("products") },
    h(
      "select",
      {
        "aria-label": t("category"),
        value: category,
        onChange: (/** @type {{currentTarget: HTMLSelectElement}} */ event) => setCategory(event.currentTarget.value),
      },
      h("option", { value: "" }, t("quick_picks")),
      categories.map((name) => h("option", { value: name }, name)),
    ),
    h(
      "ul",
      null,
      tiles
        .slice(0, MAX_TILES)
        .map(({ name, product }) =>
          h(
            "li",
            { key: product.product_id },
            h(
              "button",
              { type: "button", class: "quiet", onClick: () => choose(product) },
              h("span", { class: "name" }, name),
              h("span", { class: "number soft" }, product.family ? t("variants") : shelfPrice(product)),
            ),
          ),
        ),
    ),
    tiles.length > MAX_TILES && h("p", { class: "soft" }, t("more_tiles", { count: tiles.length - MAX_TILES })),
    !hasAllProducts && h("p", { class: "soft small" }, t("loading_catalogue")),
  );
}
