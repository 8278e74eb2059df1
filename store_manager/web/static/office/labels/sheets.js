// The labels as they are printed: a name, a barcode and a price.

import { pricedAt } from "../../shared/at-location.js";
import { url } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nameOf, salePriceOf } from "../goods/catalogue.js";
import { showPrice } from "../goods/units.js";
import { parseCopies } from "./lines.js";
import { fitsBars } from "./own-barcodes.js";

/** @import { Line } from "./lines.js" */

const t = texts("labels");

/** How many labels each paper has on a page. Their sizes are in labels.css. @type {Record<string, number>} */
export const PAPERS = { letter: 30, a4: 24, roll: 1 };

/** @param {Line[]} lines @param {string} paper @param {string} location Whose prices they show. */
export function sheets(lines, paper, location) {
  const labels = lines.flatMap((line) =>
    Array.from({ length: parseCopies(line.typed) ?? 0 }, () => label(line, location)),
  );
  const size = PAPERS[paper];
  const pages = Array.from({ length: Math.ceil(labels.length / size) }, (_, page) =>
    h("div", { class: "label-page" }, labels.slice(page * size, (page + 1) * size)),
  );
  return h("div", { class: `label-pages ${paper}`, role: "group", "aria-label": t("preview"), tabIndex: 0 }, pages);
}

/** @param {Line} line @param {string} location */
function label({ own, ...line }, location) {
  const product = pricedAt(line.product, location);
  const usual = !product.open_price && showPrice(salePriceOf(product) ?? product.price, product);
  const code = product.barcode ?? product.sku;
  // With the code in its address, a picture is loaded again once the product has a barcode.
  const src = product.isKit
    ? url(`/promotions/${product.product_id}/barcode.svg`)
    : url(`/products/${own?.product_id ?? product.product_id}/barcode.svg`, { code });
  const foot = own ? [h("s", null, usual), showPrice(own.price, product)] : [h("span", null, code), usual];
  return h(
    "div",
    { class: "label" },
    h("span", { class: "label-name" }, nameOf(product), own && ` · ${code}`),
    h("img", { class: fitsBars(code) ? "" : "square", src, alt: "" }),
    h("div", { class: "label-foot" }, foot[0], h("strong", null, foot[1])),
  );
}

export const sampleLabel = () =>
  h(
    "div",
    { class: "sample-label", "aria-hidden": "true" },
    t("product"),
    h("div", { class: "sample-bars" }),
    h("strong", null, money(12)),
  );

/** Wait for every barcode, and load a failed one again, so that no label is printed without it. */
export async function requireBarcodes() {
  for (const image of /** @type {NodeListOf<HTMLImageElement>} */ (document.querySelectorAll(".label img"))) {
    await image
      .decode()
      .catch(() => {
        image.setAttribute("src", image.src);
        return image.decode();
      })
      .catch(() => Promise.reject(new Mistake(t("barcode_missing"))));
  }
}
