// The pictures for the lines of a document, which name their products but not the photos.

import { h, useMemo } from "../../ui/preact.js";
import { thumbnail } from "../products/cells.js";
import { useCatalogue } from "./catalogue-copy.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */

/** Return a function that puts a product's picture before a cell's content. An initial stands in until the photo is known. */
export function usePictured() {
  const products = useCatalogue().data;
  const withPhoto = useMemo(
    () => new Map(products.filter((one) => one.photo_id).map((one) => [one.product_id, one])),
    [products],
  );
  /** @param {{ product_id?: string, name: string }} line @param {ComponentChildren} content */
  function pictured({ product_id, name }, content) {
    const product = withPhoto.get(product_id ?? "");
    const picture = thumbnail({ name, products: product ? [product] : [] });
    return h("div", { class: "pictured-line" }, picture, h("div", null, content));
  }
  return pictured;
}
