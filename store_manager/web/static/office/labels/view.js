// Labels with a name, a price and a barcode, for a label printer or for sheets.

import { pricedAt } from "../../shared/at-location.js";
import { call, Refused, url } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { money, parseWhole } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { LocationChip } from "../../ui/list/chips.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { useLocation } from "../../ui/locations.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { Select } from "../../ui/select.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { listAll, nameCell, nameOf, salePriceOf } from "../goods/catalogue.js";
import { refreshCatalogue } from "../goods/catalogue-copy.js";
import { CategorySelect } from "../goods/category-select.js";
import { focusPicker, Picker } from "../goods/picker.js";
import { removeButton } from "../goods/tally-view.js";
import { showPrice } from "../goods/units.js";
import { OwnBarcodes } from "./own-barcodes.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @typedef {{ product: Product & { isKit?: boolean }, typed: string }} Line */

const t = texts("labels");
export const MAX_LABELS = 1000;
const PAPER_KEY = "store-manager.label-paper";

/** How many labels each paper has on a page. Their sizes are in labels.css. @type {Record<string, number>} */
const PAPERS = { letter: 30, a4: 24, roll: 1 };

/** @param {import("../../ui/routes.js").Route} route The route may name one product, the ticked products, a kit, or an arrival. */
export function View({ parts: [product_id], query }) {
  const first = useLoad(async () => {
    const kitId = query.get("kit");
    if (kitId) {
      return [{ product: await readKit(kitId), typed: "1" }];
    }
    if (query.has("product")) {
      const catalogue = await refreshCatalogue();
      return query
        .getAll("product")
        .flatMap((id) => catalogue.get(id) ?? [])
        .map((product) => ({ product, typed: "1" }));
    }
    const items = product_id ? [{ product_id, quantity: 1 }] : await readArrival(query);
    const read = items.map(async ({ product_id, quantity }) => {
      const product = await call("GET", "/products/{product_id}", { path: { product_id } });
      return { product, typed: String(product.unit ? 1 : quantity) };
    });
    // A product may have been retired since it arrived.
    return (await Promise.all(product_id ? read : read.map((one) => one.catch(unlessGone)))).flat();
  }, [product_id, String(query)]);
  return loaded(first, (lines) => h(Labels, { key: String(query), first: lines }));
}

/** Return what a label shows of a kit, in the form of a product. @param {string} promotion_id */
async function readKit(promotion_id) {
  const { name, barcode, price } = await call("GET", "/promotions/{promotion_id}", { path: { promotion_id } });
  return /** @type {Line["product"]} */ ({ product_id: promotion_id, name, sku: barcode, barcode, price, isKit: true });
}

/** @param {unknown} error @returns {Line[]} */
function unlessGone(error) {
  if (error instanceof Refused && error.status === 404) {
    return [];
  }
  throw error;
}

/** Return what has come with a step of a purchase order or a transfer. @param {URLSearchParams} query */
async function readArrival(query) {
  const [purchase_order_id, transfer_id] = [query.get("purchases"), query.get("transfers")];
  const found = purchase_order_id
    ? await call("GET", "/purchase-orders/{purchase_order_id}", { path: { purchase_order_id } })
    : transfer_id && (await call("GET", "/transfers/{transfer_id}", { path: { transfer_id } }));
  const items = (found ? found.steps[Number(query.get("step")) - 1]?.items : null) ?? [];
  return items.flatMap(({ product_id, quantity }) => (quantity ? [{ product_id: String(product_id), quantity }] : []));
}

/** @param {{ first: Line[] }} props */
function Labels({ first }) {
  const [lines, setLines] = useState(first);
  const [category, setCategory] = useState("");
  const [paper, setPaper] = useState(localStorage.getItem(PAPER_KEY) ?? "letter");
  const location = useLocation();
  const isValid = lines.every((line) => copiesOf(line) !== null);
  const count = lines.reduce((sum, line) => sum + (copiesOf(line) ?? 0), 0);

  /** @param {Product} product */
  const add = (product) =>
    setLines((before) => {
      const line = before.find((one) => one.product.product_id === product.product_id);
      return [
        ...before.filter((one) => one !== line),
        { product, typed: String((line ? (copiesOf(line) ?? 0) : 0) + 1) },
      ];
    });

  /** @param {Product} product */
  const replace = (product) =>
    setLines((before) =>
      before.map((one) => (one.product.product_id === product.product_id ? { ...one, product } : one)),
    );

  /** @param {string} chosen */
  function choosePaper(chosen) {
    localStorage.setItem(PAPER_KEY, chosen);
    setPaper(chosen);
  }

  async function print() {
    if (!isValid || count > MAX_LABELS) {
      throw new Mistake(t("wrong_copies", { max: MAX_LABELS }));
    }
    await requireBarcodes();
    window.print();
  }

  /** @param {Line} line */
  const copiesCell = (line) =>
    h(
      "span",
      { class: "amount" },
      h("input", {
        value: line.typed,
        inputMode: "numeric",
        "aria-label": t("copies_of", { name: nameOf(line.product) }),
        "aria-invalid": copiesOf(line) === null,
        onInput: ({ currentTarget: { value } }) =>
          setLines(lines.map((one) => (one === line ? { ...line, typed: value } : one))),
        onKeyDown: (event) => event.key === "Enter" && focusPicker(),
      }),
    );

  const list = table({
    label: t("title"),
    rows: lines,
    keyOf: (line) => line.product.product_id,
    columns: [
      { title: t("product"), cell: (line) => nameCell(line.product) },
      { title: t("copies"), cell: copiesCell },
      {
        title: texts("goods")("remove"),
        hasHiddenTitle: true,
        isNumber: true,
        cell: (line) => removeButton(line.product, () => setLines(lines.filter((one) => one !== line))),
      },
    ],
  });
  const papers = Object.keys(PAPERS).map((value) => [value, t(`paper_${value}`)]);
  const addCategory = async () => (await listAll({ category })).map(add);
  return [
    h(
      "div",
      { class: "stack unprinted" },
      h(Heading, { title: t("title") }, h(LocationChip, null)),
      h(
        "div",
        { class: "card stack scanned" },
        h(
          "div",
          { class: "label-sources" },
          h(Picker, { onPick: add, takesPacks: true }),
          h(
            "div",
            { class: "label-category" },
            h(CategorySelect, { none: t("choose"), value: category, onChange: setCategory }),
            category && h(Action, { run: addCategory, class: "quiet" }, t("add_category")),
          ),
        ),
        lines.length === 0
          ? h(Empty, { picture: sampleLabel(), title: t("empty"), text: t("empty_text") })
          : [
              list,
              h(OwnBarcodes, { products: lines.map((line) => line.product), onChanged: replace }),
              h(
                "div",
                { class: "scanned-end" },
                h(Select, { label: t("paper"), value: paper, options: papers, onChange: choosePaper }),
                h("div", { class: "buttons" }, h(Action, { run: print }, t("print", { count }))),
              ),
              h("p", { class: "soft small" }, t("print_hint")),
            ],
      ),
    ),
    count > 0 && count <= MAX_LABELS && sheets(lines, paper, location),
  ];
}

const sampleLabel = () =>
  h(
    "div",
    { class: "sample-label", "aria-hidden": "true" },
    t("product"),
    h("div", { class: "sample-bars" }),
    h("strong", null, money(12)),
  );

/** @param {Line} line */
function copiesOf({ typed }) {
  const copies = parseWhole(typed);
  return copies !== null && copies >= 1 && copies <= MAX_LABELS ? copies : null;
}

/** @param {Line[]} lines @param {string} paper @param {string} location Whose prices they show. */
function sheets(lines, paper, location) {
  const labels = lines.flatMap((line) =>
    Array.from({ length: copiesOf(line) ?? 0 }, () => label(pricedAt(line.product, location))),
  );
  const size = PAPERS[paper];
  const pages = Array.from({ length: Math.ceil(labels.length / size) }, (_, page) =>
    h("div", { class: "label-page" }, labels.slice(page * size, (page + 1) * size)),
  );
  return h("div", { class: `label-pages ${paper}` }, pages);
}

/** @param {Line["product"]} product */
function label(product) {
  const price = !product.open_price && showPrice(salePriceOf(product) ?? product.price, product);
  // A page reuses a picture of the same address and mode. Another mode loads it again once the product has a barcode.
  const crossOrigin = product.barcode ? "anonymous" : undefined;
  const owner = `${product.isKit ? "/promotions" : "/products"}/${product.product_id}`;
  return h(
    "div",
    { class: "label" },
    h("span", { class: "label-name" }, nameOf(product)),
    h("img", { crossOrigin, src: url(`${owner}/barcode.svg`), alt: "" }),
    h("div", { class: "label-foot" }, h("span", null, product.barcode ?? product.sku), h("strong", null, price)),
  );
}

/** Wait for every barcode, and load a failed one again, so that no label is printed without it. */
async function requireBarcodes() {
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
