// A label shows a long SKU, such as one that an import has made, as a QR code. Laser scanners need a barcode instead.

import { call, versionOf } from "../../ui/api.js";
import { Action, Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

/** @import { Product } from "../goods/catalogue.js" */

const t = texts("labels");

/** Tell whether a code is drawn as bars. The same rule is in barcode_images.py. @param {string} code */
export const fitsBars = (code) => /^([ -~]{1,13}|\d{14,24})$/.test(code);

/** @param {Product} product */
const needsBarcode = ({ barcode, sku }) => !barcode && !fitsBars(sku);

/** Return a random UPC-A that begins with 4. GS1 keeps those for a shop's own use, and scales use others. */
export function makeBarcode() {
  const digits = [4, ...Array.from(crypto.getRandomValues(new Uint32Array(10)), (random) => random % 10)];
  const sum = digits.reduce((total, digit, place) => total + digit * (place % 2 ? 1 : 3), 0);
  return [...digits, (10 - (sum % 10)) % 10].join("");
}

/** @param {{ products: Product[], onChanged: (product: Product) => void }} props */
export function OwnBarcodes({ products, onChanged }) {
  const lacking = products.filter(needsBarcode);
  async function give() {
    for (const { product_id } of lacking) {
      const path = { product_id };
      // A colleague, or an attempt without a response, may have given it one.
      const present = await call("GET", "/products/{product_id}", { path });
      const change = { path, version: versionOf(present), body: { barcode: makeBarcode() } };
      onChanged(present.barcode ? present : await call("PATCH", "/products/{product_id}", change));
    }
  }
  const count = lacking.length;
  return (
    count > 0 &&
    h(
      Notice,
      { kind: "warn" },
      h("p", null, t("square_codes", { count })),
      may("change_product") && h(Action, { class: "quiet", run: give }, t("give_barcodes", { count })),
    )
  );
}
