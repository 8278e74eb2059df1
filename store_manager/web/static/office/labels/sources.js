// Where the lines of the page *Labels* come from: its address, changed prices, or a category, brand, tag or supplier.

import { daysOf, readPeriod } from "../../shared/orders/period.js";
import { PeriodChip } from "../../shared/orders/period-chip.js";
import { call } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { readAvailable } from "../goods/availability.js";
import { byName, listAll, readProducts } from "../goods/catalogue.js";
import { SelectionFields } from "../goods/facets.js";
import { joinWanted, listArrived, proposeLine, wantedLine } from "./lines.js";
import { MAX_LABELS, readWanted } from "./links.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Selection } from "../goods/facets.js" */
/** @import { Line } from "./lines.js" */
/** @import { Wanted } from "./links.js" */

const t = texts("labels");
const USUAL_PERIOD = "this_week";

/** @param {Product[]} products @param {string} location */
const readStockOfVariants = (products, location) =>
  readAvailable(
    products.filter((product) => product.family),
    location,
  );

/** Return the lines of products that nobody has given a number. @param {Product[]} products @param {string} location */
export async function proposeLines(products, location) {
  const available = await readStockOfVariants(products, location);
  return products.map((product) => proposeLine(product, available));
}

/**
 * Return the lines that the address names, and how many of its products have been archived since.
 * @param {import("../../ui/routes.js").Route} route It may name products, a kit, or an arrival.
 * @param {string} location @returns {Promise<{ lines: Line[], archived: number }>}
 */
export async function readRoute({ parts: [product_id], query }, location) {
  const kitId = query.get("kit");
  if (kitId) {
    return { lines: [{ product: await readKit(kitId), typed: "1" }], archived: 0 };
  }
  if (product_id) {
    const product = await call("GET", "/products/{product_id}", { path: { product_id } });
    return { lines: [{ product, typed: "1" }], archived: 0 };
  }
  const wanted = joinWanted([...readWanted(query), ...(await readArrivals(query))]);
  const products = await readProducts([...new Set(wanted.map((one) => one.product_id))]);
  const hasOpenNumbers = wanted.some((one) => one.copies === undefined);
  const available = await readStockOfVariants(hasOpenNumbers ? [...products.values()] : [], location);
  const lines = wanted.flatMap((one) => {
    const product = products.get(one.product_id);
    return product ? [wantedLine(product, one, available)] : [];
  });
  return { lines, archived: wanted.length - lines.length };
}

/** Return what a label shows of a kit, in the form of a product. @param {string} promotion_id */
async function readKit(promotion_id) {
  const { name, barcode, price } = await call("GET", "/promotions/{promotion_id}", { path: { promotion_id } });
  return /** @type {Line["product"]} */ ({ product_id: promotion_id, name, sku: barcode, barcode, price, isKit: true });
}

/** Return what has come with purchase orders or a transfer. @param {URLSearchParams} query @returns {Promise<Wanted[]>} */
async function readArrivals(query) {
  const documents = await Promise.all([
    ...query
      .getAll("purchases")
      .map((purchase_order_id) => call("GET", "/purchase-orders/{purchase_order_id}", { path: { purchase_order_id } })),
    ...query
      .getAll("transfers")
      .map((transfer_id) => call("GET", "/transfers/{transfer_id}", { path: { transfer_id } })),
  ]);
  return documents.flatMap(({ steps }) => listArrived(steps, Number(query.get("step"))));
}

/** @param {number} count @param {string} none The text for 0. */
function requirePrintable(count, none) {
  if (count === 0 || count > MAX_LABELS) {
    throw new Mistake(t(count ? "too_many_products" : none, { max: MAX_LABELS }));
  }
}

/** @param {Selection} selection @param {string} period @param {string} location */
async function findRepriced(selection, period, location) {
  const days = daysOf(/** @type {import("../../shared/orders/period.js").Period} */ (readPeriod(period, USUAL_PERIOD)));
  const { product_ids } = await call("GET", "/catalogue/price-changes", { query: { ...days, ...selection, location } });
  requirePrintable(product_ids.length, "no_changed_price");
  return [...(await readProducts(product_ids)).values()].sort(byName);
}

/** @param {Selection} selection */
async function findSelected(selection) {
  const products = await listAll(selection, MAX_LABELS);
  requirePrintable(products.length, "no_product");
  return products;
}

/** Adds many products at once. @param {{ source: "prices" | "selection", location: string, onAdd: (lines: Line[]) => void, onClose: () => void }} props */
export function SourceDialog({ source, location, onAdd, onClose }) {
  const [selection, setSelection] = useState(/** @type {Selection} */ ({}));
  const [period, setPeriod] = useState(USUAL_PERIOD);
  async function add() {
    const products = await (source === "prices" ? findRepriced(selection, period, location) : findSelected(selection));
    onAdd(await proposeLines(products, location));
    onClose();
  }
  return h(
    Dialog,
    { title: t(`source_${source}`), onClose },
    h(
      "div",
      { class: "stack" },
      source === "prices" && [
        h("p", { class: "soft" }, t("prices_text")),
        h("div", { class: "buttons" }, h(PeriodChip, { value: period, initial: USUAL_PERIOD, onChange: setPeriod })),
      ],
      h(SelectionFields, { value: selection, onChange: setSelection }),
    ),
    h(
      "div",
      { class: "buttons" },
      h("button", { type: "button", class: "quiet", onClick: onClose }, texts("ui")("cancel")),
      h(Action, { run: add }, t("add")),
    ),
  );
}
