// Writes the draft of a transfer or a purchase order: scan or search, correct the lines, save.

import { Refused } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { useLeaveQuestion } from "../../ui/leaving.js";
import { Action } from "../../ui/notice.js";
import { h, useRef, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { nameCell, nameOf } from "../goods/catalogue.js";
import { focusPicker, Picker } from "../goods/picker.js";
import { foldStyles, StyleList, useFamilies, useStyles } from "../goods/styles.js";
import { isMeant, removeButton, scanPrompt } from "../goods/tally-view.js";
import { unitOf } from "../goods/units.js";
import { thumbnail } from "../products/cells.js";
import { Section } from "../section.js";
import { addUnits, parseQuantity, typeQuantity } from "./lines.js";
import { idOf } from "./list.js";
import { input, linkButton } from "./parts.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Consignment, DraftLine, Item } from "./lines.js" */
/** @import { Product } from "../goods/catalogue.js" */
/** @import { Row } from "../products/rows.js" */
/** @import { Area } from "./parts.js" */
/** @typedef {{ note: string | null, expected_on: string | null }} Details */
/**
 * @typedef {object} Props
 * @property {Area} area
 * @property {Consignment} [draft] What is changed; nothing for a new one.
 * @property {DraftLine[]} lines
 * @property {(change: (lines: DraftLine[]) => DraftLine[]) => void} setLines
 * @property {(line: DraftLine, units: number | null) => number | null} [unitsOfScan]
 * @property {(line: DraftLine, change: (changes: Partial<DraftLine>) => void) => ComponentChildren} fieldsOf
 * @property {(details: Details, version?: number | null) => Promise<Consignment>} save
 * @property {string} location Whose stock the grids show.
 * @property {(lines: DraftLine[], change: (changes: Partial<DraftLine>) => void) => ComponentChildren} [styleFieldsOf]
 * @property {(lines: DraftLine[]) => ComponentChildren} [sumOf] What a style shows beside its units.
 * @property {(choose: (row: Row) => void, families: string[]) => ComponentChildren} [propose] Draws products to choose from, given the styles that are listed.
 * @property {ComponentChildren} [total]
 * @property {ComponentChildren} [children] The fields above the lines.
 */

const t = texts("consignments");
const goods = texts("goods");
const MAX_LINES = 500;

/**
 * An input for a number on a product's line.
 * @param {string} label @param {Item} product @param {string} value @param {(value: string) => void} set @param {Record<string, unknown>} [attributes]
 */
export const numberInput = (label, product, value, set, attributes) =>
  input(label, value, set, {
    inputMode: "decimal",
    "aria-label": goods("field_of", { label, name: nameOf(product) }),
    onFocus: (/** @type {{ currentTarget: HTMLInputElement }} */ event) => event.currentTarget.select(),
    onKeyDown: (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && focusPicker(),
    ...attributes,
  });

/** Return a label with the unit in which people type the product's quantities. @param {string} label @param {Item} product */
export const withUnit = (label, product) => (product.unit ? `${label} (${unitOf(product)})` : label);

/** @param {DraftLine} line @param {(changes: Partial<DraftLine>) => void} change */
export const quantityInput = ({ product, quantity }, change) =>
  numberInput(
    withUnit(t("quantity"), product),
    product,
    quantity,
    (text) => change({ quantity: text, packs: undefined }),
    {
      "aria-invalid": parseQuantity(quantity, product) === null,
    },
  );

/** @param {Props} props */
export function DraftEditor(props) {
  const { area, draft, lines, setLines, unitsOfScan, fieldsOf, styleFieldsOf, sumOf, propose, save, total } = props;
  const styles = useStyles();
  const withFamily = useFamilies(draft?.items ?? []);
  const [note, setNote] = useState(draft?.note ?? "");
  const [day, setDay] = useState(draft?.expected_on ?? "");
  const [isScanning, setScanning] = useState(false);
  const content = JSON.stringify([lines, note, day]);
  const state = useRef({ first: content, content, version: draft?.version ?? null, isSaving: false }).current;
  state.content = content;
  useLeaveQuestion(content !== state.first);

  /** @param {Item} product @param {number | null} units */
  function onPick(product, units) {
    if (product.tracked === false || state.isSaving) {
      throw new Mistake(goods(state.isSaving ? "locked" : "untracked"));
    }
    setLines((before) => addUnits(before, product, (line) => (unitsOfScan ? unitsOfScan(line, units) : units)));
  }

  /** @param {Row} row */
  function choose({ name, products: [product, sibling] }) {
    if (sibling) {
      styles.choose(name);
    } else if (!state.isSaving) {
      onPick(product, product.unit ? null : 1);
      styles.follow(product);
    }
  }

  async function onSave() {
    if (lines.length === 0 || lines.length > MAX_LINES) {
      throw new Mistake(t(lines.length ? "too_many_lines" : "no_lines", { limit: MAX_LINES }));
    }
    for (const { product, quantity } of lines) {
      const units = parseQuantity(quantity, product);
      if (units === null) {
        throw new Mistake(goods("needs_quantity", { name: nameOf(product) }));
      }
      if (!(await isMeant(units, product))) {
        return;
      }
    }
    if (state.content !== content) {
      throw new Mistake(goods("list_changed"));
    }
    state.isSaving = true;
    try {
      const saved = await save({ note: note.trim() || null, expected_on: day || null }, state.version);
      location.replace(href(area, idOf(saved)));
    } catch (error) {
      state.isSaving = false;
      throw explainRefusal(error);
    }
  }

  /** @param {unknown} error */
  function explainRefusal(error) {
    if (!(error instanceof Refused)) {
      return error;
    }
    if (error.code === "VERSION_STALE") {
      state.version = null;
      return new Mistake(t("draft_changed"));
    }
    if (error.code === "CONSIGNMENT_STATE_CONFLICT") {
      return new Mistake(t("no_longer_draft"));
    }
    const param = error.problem.errors?.[0]?.param ?? "";
    const line = lines[Number(param.match(/^items\[(\d+)\]\.product_id$/)?.[1])];
    if (param === "supplier_id") {
      return new Mistake(t("supplier_retired"));
    }
    return line ? new Mistake(t("product_gone", { name: nameOf(line.product) })) : error;
  }

  /** Return the function that changes some lines. @param {DraftLine[]} some @returns {(changes: Partial<DraftLine>) => void} */
  function changerOf(some) {
    const ids = some.map((line) => line.product.product_id);
    return (changes) =>
      setLines((all) => all.map((line) => (ids.includes(line.product.product_id) ? { ...line, ...changes } : line)));
  }

  /** @param {{ product_id: string }} product */
  const onRemove = ({ product_id }) => setLines((all) => all.filter((line) => line.product.product_id !== product_id));

  /** @param {DraftLine} line */
  const drawLine = (line) =>
    h(
      "li",
      { key: line.product.product_id },
      h(
        "div",
        { class: "pictured-line" },
        thumbnail({ name: line.product.name, products: [/** @type {Product} */ (line.product)] }),
        nameCell(line.product),
      ),
      h("div", { class: "line-fields" }, fieldsOf(line, changerOf([line]))),
      removeButton(line.product, () => onRemove(line.product)),
    );

  /** @param {DraftLine[]} some */
  const withFamilies = (some) => some.map((line) => ({ ...line, product: withFamily(line.product) }));
  const list = h(StyleList, {
    styles,
    lines: withFamilies(lines),
    typedOf: (line) => line.quantity,
    onType: (product, typed) =>
      setLines((all) => typeQuantity(withFamilies(all), /** @type {Item} */ (product), typed)),
    onRemove,
    drawLines: (some) => h("ul", { class: "goods-lines" }, some.map(drawLine)),
    fieldsOf: (some) => styleFieldsOf?.(some, changerOf(some)),
    sumOf,
    location: props.location,
  });
  const proposals = propose?.(
    choose,
    foldStyles(withFamilies(lines), styles.chosen).folded.map((style) => style.family),
  );
  const isEmpty = lines.length + styles.chosen.length === 0;

  return h(
    "div",
    { class: "draft" },
    h(Section, { title: texts("records")("details") }, props.children),
    h(
      Section,
      { title: t("lines"), class: "scanned" },
      h(Picker, { onPick, onBusy: setScanning, styles }),
      list,
      isEmpty && !proposals && scanPrompt(t("first_line")),
      proposals,
    ),
    h(
      Section,
      { title: t("delivery") },
      input(t("expected_on_optional"), day, setDay, { type: "date", class: day ? "" : "is-empty" }),
      input(texts(area)("note"), note, setNote, { maxLength: 500 }),
    ),
    h(
      "div",
      { class: "buttons draft-end" },
      total,
      linkButton(draft ? href(area, idOf(draft)) : href(area), texts("ui")("cancel")),
      h(Action, { run: onSave, disabled: isScanning }, t("save_draft")),
    ),
  );
}
