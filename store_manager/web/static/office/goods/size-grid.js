// The quantities of one style, as a grid of sizes by colours with totals. Arrows and Enter lead from cell to cell.

import { h, useLayoutEffect, useRef } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useAvailable } from "./availability.js";
import { nameOf } from "./catalogue.js";
import { layOut, nextCell } from "./grid-layout.js";
import { focusPicker } from "./picker.js";
import { parseUnits, showUnits } from "./units.js";

/** @import { Item } from "./tally.js" */
/**
 * @typedef {object} Cells
 * @property {(product: Item, typed: string) => void} onType
 * @property {(product: Item) => void} onRemove Called when people leave a cell that holds nothing.
 * @property {string} [location] Whose stock each cell shows.
 * @property {(product: Item) => string} [noteOf] What a cell shows in place of the stock.
 * @property {(text: string, product: Item) => number | null} [parse] Reads a cell that holds no quantity of goods.
 * @property {boolean} [takesZero] Whether 0 is a quantity, as in a count.
 * @property {boolean} [keepsEmpty] An empty cell keeps its line.
 * @property {boolean} [disabled]
 */

const t = texts("goods");
const MOVING_KEYS = ["Enter", "ArrowUp", "ArrowDown", "ArrowLeft", "ArrowRight"];

/** Add up what was typed for some variants. @param {Item[]} variants @param {Map<string, string>} typed @param {Cells["parse"]} [parse] */
export function totalOf(variants, typed, parse) {
  const read = parse ?? parseUnits;
  const units = variants.reduce((sum, one) => sum + (read(typed.get(one.product_id) ?? "", one) ?? 0), 0);
  const hasOneUnit = variants.every((one) => (one.unit ?? null) === (variants[0].unit ?? null));
  return parse || hasOneUnit ? showUnits(units, parse ? {} : (variants[0] ?? {})) : "–";
}

/** Left and right move the caret until it has reached that end. @param {string} key @param {HTMLInputElement} input */
const movesCaret = (key, { selectionStart, selectionEnd, value }) =>
  (key === "ArrowLeft" && selectionStart !== 0) || (key === "ArrowRight" && selectionEnd !== value.length);

/** `typed` has the cells' contents by product. @param {Cells & { name: string, variants: Item[], typed: Map<string, string>, takesFocus: boolean }} props */
export function SizeGrid(props) {
  const { name, variants, typed, onType, onRemove, location, noteOf, parse, takesZero, disabled, takesFocus } = props;
  const { across, down, columns, rows } = layOut(variants);
  const available = useAvailable(variants, location);
  const grid = useRef(/** @type {HTMLTableElement | null} */ (null));
  /** @param {string} selector */
  const focus = (selector) => /** @type {HTMLElement | undefined} */ (grid.current?.querySelector(selector))?.focus();
  useLayoutEffect(() => {
    // The next scan may have begun while the variants were loading.
    const isScanning = Boolean(
      /** @type {HTMLInputElement | null} */ (document.querySelector(".picker :focus"))?.value,
    );
    if (takesFocus && !isScanning) {
      focus("input");
    }
  }, [takesFocus]);

  /** @param {KeyboardEvent} event @param {Item} product */
  function onKeyDown(event, product) {
    const { key } = event;
    if (key === "Escape") {
      focusPicker();
    } else if (MOVING_KEYS.includes(key) && !movesCaret(key, /** @type {HTMLInputElement} */ (event.target))) {
      event.preventDefault();
      const next = nextCell(rows, product, key);
      if (next) {
        focus(`[name="${next.product_id}"]`);
      } else if (key === "Enter") {
        focusPicker();
      }
    }
  }

  /** @param {Item} product */
  function stockOf(product) {
    const units = available.get(product.product_id);
    return units === undefined ? "\u00a0" : t("in_stock", { quantity: showUnits(units, product) });
  }

  /** @param {string} text @param {Item} product */
  const holdsNothing = (text, product) => !text.trim() || (!takesZero && (parse ?? parseUnits)(text, product) === 0);

  /** @param {Item | null} product @param {number} column */
  function drawCell(product, column) {
    if (!product) {
      return h("td", { class: "missing" }, h("span", { title: t("no_variant") }, "–"));
    }
    const text = typed.get(product.product_id);
    const units = (parse ?? parseUnits)(text?.trim() || "0", product);
    return h(
      "td",
      { key: product.product_id, "data-size": columns[column] },
      h("input", {
        name: product.product_id,
        value: text ?? "",
        disabled,
        class: text && !holdsNothing(text, product) ? "is-filled" : "",
        inputMode: product.unit && !parse ? "decimal" : "numeric",
        enterKeyHint: "next",
        autocomplete: "off",
        "aria-label": t("quantity_of", { name: nameOf(product) }),
        "aria-invalid": units === null,
        onInput: (event) => onType(product, event.currentTarget.value),
        onFocus: (event) => event.currentTarget.select(),
        onBlur: (event) =>
          text !== undefined &&
          !props.keepsEmpty &&
          holdsNothing(event.currentTarget.value, product) &&
          onRemove(product),
        onKeyDown: (event) => onKeyDown(event, product),
      }),
      (noteOf || location) && h("span", { class: "cell-note" }, (noteOf ?? stockOf)(product)),
    );
  }

  /** @param {(Item | null)[]} cells */
  const drawTotal = (cells) =>
    h("td", { class: "total" }, totalOf(/** @type {Item[]} */ (cells.filter(Boolean)), typed, parse));
  const titles = h(
    "tr",
    null,
    h("th", { scope: "col" }, down.join(" / ") || across),
    columns.map((value) => h("th", { scope: "col" }, value || "–")),
    h("th", { scope: "col", class: "total" }, t("total")),
  );
  const body = rows.map(({ values, cells }) =>
    h(
      "tr",
      { key: cells.find(Boolean)?.product_id },
      h("th", { scope: "row" }, values.map((value) => value || "–").join(" / ") || t("quantity")),
      cells.map(drawCell),
      drawTotal(cells),
    ),
  );
  const totals = h(
    "tr",
    null,
    h("th", { scope: "row" }, t("total")),
    columns.map((_, column) => drawTotal(rows.map((row) => row.cells[column]))),
    drawTotal(variants),
  );
  return h(
    "div",
    { class: "size-grid" },
    h(
      "table",
      { ref: grid, "aria-label": name },
      h("thead", null, titles),
      h("tbody", null, body),
      rows.length > 1 && h("tfoot", null, totals),
    ),
  );
}
