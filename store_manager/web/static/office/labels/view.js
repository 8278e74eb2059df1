// Chooses products and numbers of labels, and prints them on a label printer or on sheets.

import { pricedAt } from "../../shared/at-location.js";
import { inStyleOrder } from "../../shared/families.js";
import { Mistake } from "../../ui/errors.js";
import { Heading } from "../../ui/heading.js";
import { LocationChip } from "../../ui/list/chips.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { currentLocation, useLocation } from "../../ui/locations.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { readAvailable } from "../goods/availability.js";
import { listAll, nameCell, nameOf, salePriceOf } from "../goods/catalogue.js";
import { focusPicker, Picker } from "../goods/picker.js";
import { StyleList, useStyles } from "../goods/styles.js";
import { removeButton, scanPrompt } from "../goods/tally-view.js";
import { showPrice } from "../goods/units.js";
import { icon } from "../icons.js";
import { thumbnail } from "../products/cells.js";
import { addLines, matchStock, parseCopies } from "./lines.js";
import { MAX_LABELS } from "./links.js";
import { OwnBarcodes } from "./own-barcodes.js";
import { PAPERS, requireBarcodes, sampleLabel, sheets } from "./sheets.js";
import { proposeLines, readRoute, SourceDialog } from "./sources.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Line } from "./lines.js" */

const t = texts("labels");
const PAPER_KEY = "store-manager.label-paper";

/** @param {import("../../ui/routes.js").Route} route */
export function View(route) {
  const key = `${route.parts[0]} ${route.query}`;
  const first = useLoad(() => readRoute(route, currentLocation()), [key]);
  return loaded(first, ({ lines, archived }) => h(Labels, { key, first: lines, archived }));
}

/** @param {{ first: Line[], archived: number }} props */
function Labels({ first, archived }) {
  const [lines, setLines] = useState(first);
  const [source, setSource] = useState(/** @type {"prices" | "selection" | null} */ (null));
  const styles = useStyles();
  const location = useLocation();
  const printed = lines.filter((line) => parseCopies(line.typed));

  /** @param {{ product_id: string }} product */
  const isOf = (product) => (/** @type {Line} */ line) => line.product.product_id === product.product_id;

  /** @param {Product} product */
  const onPick = (product) =>
    setLines((before) => {
      const line = before.find(isOf(product));
      const typed = String((parseCopies(line?.typed ?? "") ?? 0) + 1);
      return [{ product, typed }, ...before.filter((one) => one !== line)];
    });

  /** @param {Product} product @param {string} typed */
  const onType = (product, typed) =>
    setLines((before) =>
      addLines(before, [{ product, typed }]).map((line) => (isOf(product)(line) ? { ...line, typed } : line)),
    );

  /** @param {{ product_id: string }} product */
  const onRemove = (product) => setLines((before) => before.filter((line) => !isOf(product)(line)));

  /** @param {Line[]} added */
  const onAdd = (added) => setLines((before) => addLines(before, added));

  /** @param {Product} product */
  const onChanged = (product) =>
    setLines((before) => before.map((line) => (isOf(product)(line) ? { ...line, product } : line)));

  /** @param {string} family */
  async function chooseStyle(family) {
    onAdd(await proposeLines(await listAll({ family }), location));
    styles.choose(family);
  }

  async function labelEachUnit() {
    const stocked = lines.filter((line) => !line.own && !line.product.isKit).map((line) => line.product);
    const available = await readAvailable(stocked, location);
    setLines((before) => matchStock(before, available));
  }

  const labelEachProduct = () => setLines(lines.map((line) => (line.own ? line : { ...line, typed: "1" })));

  function clear() {
    setLines([]);
    styles.clear();
    focusPicker();
  }

  /** @param {Line} line */
  const copiesCell = ({ product, typed }) =>
    h(
      "span",
      { class: "amount" },
      h("input", {
        value: typed,
        placeholder: "0",
        inputMode: "numeric",
        "aria-label": t("copies_of", { name: nameOf(product) }),
        "aria-invalid": parseCopies(typed) === null,
        onInput: (event) => onType(product, event.currentTarget.value),
        onFocus: (event) => event.currentTarget.select(),
        onKeyDown: (event) => event.key === "Enter" && focusPicker(),
      }),
    );

  /** @param {Line} line */
  function priceCell({ product, own }) {
    const priced = pricedAt(product, location);
    return !product.open_price && showPrice(own?.price ?? salePriceOf(priced) ?? priced.price, product);
  }

  /** @param {Line[]} rows */
  const drawLines = (rows) =>
    table({
      label: t("title"),
      rows,
      keyOf: (line) => line.product.product_id,
      columns: [
        {
          title: t("product"),
          cell: ({ product }) =>
            h(
              "div",
              { class: "pictured-line" },
              thumbnail({ name: product.name, products: [product] }),
              nameCell(product),
            ),
        },
        { title: t("price"), isNumber: true, isWide: true, cell: priceCell },
        { title: t("copies"), cell: copiesCell },
        {
          title: texts("goods")("remove"),
          hasHiddenTitle: true,
          isNumber: true,
          cell: ({ product }) => removeButton(product, () => onRemove(product)),
        },
      ],
    });

  /** @param {"prices" | "selection"} name @param {"percent" | "products"} sign */
  const sourceButton = (name, sign) =>
    h("button", { type: "button", class: "quiet", onClick: () => setSource(name) }, icon(sign), t(`source_${name}`));

  const shortcuts = h(
    "div",
    { class: "label-shortcuts" },
    h("button", { type: "button", class: "bare", onClick: labelEachProduct }, t("each_product")),
    h(Action, { class: "bare", run: labelEachUnit }, t("each_unit")),
    h("button", { type: "button", class: "bare", onClick: clear }, t("clear")),
  );
  const list = h(
    "div",
    { class: "card stack scanned unprinted" },
    h(Picker, { onPick, takesPacks: true, styles: { ...styles, choose: chooseStyle } }),
    h(
      "div",
      { class: "buttons label-sources" },
      may("find_price_changes") && sourceButton("prices", "percent"),
      sourceButton("selection", "products"),
    ),
    source && h(SourceDialog, { source, location, onAdd, onClose: () => setSource(null) }),
    archived > 0 && h(Notice, { kind: "warn" }, t("archived", { count: archived })),
    h(OwnBarcodes, { products: printed.map((line) => line.product), onChanged }),
    lines.length > 0 && shortcuts,
    h(StyleList, {
      styles,
      lines,
      typedOf: (line) => line.typed,
      onType: (product, typed) => onType(/** @type {Product} */ (product), typed),
      onRemove,
      drawLines,
      parse: parseCopies,
      takes: () => true,
      keepsEmpty: true,
      location,
    }),
    lines.length + styles.chosen.length === 0 && scanPrompt(t("empty"), t("empty_text")),
  );
  return [
    h("div", { class: "stack unprinted" }, h(Heading, { title: t("title") }, h(LocationChip, null))),
    h("div", { class: "label-work" }, list, h(Preview, { lines, location })),
  ];
}

/** The labels in their real size, below the choice of paper and the button that prints them. @param {{ lines: Line[], location: string }} props */
function Preview({ lines, location }) {
  const [paper, setPaper] = useState(localStorage.getItem(PAPER_KEY) ?? "letter");
  const count = lines.reduce((sum, line) => sum + (parseCopies(line.typed) ?? 0), 0);

  /** @param {string} chosen */
  function choosePaper(chosen) {
    localStorage.setItem(PAPER_KEY, chosen);
    setPaper(chosen);
  }

  async function print() {
    if (count === 0 || count > MAX_LABELS || lines.some((line) => parseCopies(line.typed) === null)) {
      throw new Mistake(t("wrong_copies", { max: MAX_LABELS }));
    }
    await requireBarcodes();
    window.print();
  }

  const papers = Object.keys(PAPERS).map((value) => [value, t(`paper_${value}`)]);
  return h(
    "div",
    { class: "label-preview" },
    h(
      "div",
      { class: "stack unprinted" },
      h(Select, { label: t("paper"), value: paper, options: papers, onChange: choosePaper }),
      h(Action, { run: print, disabled: lines.length === 0 }, t("print", { count })),
    ),
    count > 0 && count <= MAX_LABELS
      ? sheets(
          inStyleOrder(lines, (line) => line.product),
          paper,
          location,
        )
      : h(Empty, {
          picture: sampleLabel(),
          title: t("preview"),
          text: t(count ? "wrong_copies" : "preview_text", { max: MAX_LABELS }),
        }),
    h("p", { class: "soft small unprinted" }, t("print_hint")),
  );
}
