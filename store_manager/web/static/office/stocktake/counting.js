// Counts one shelf, or corrects a saved one: scan, type the quantities, save.

import { Refused, serverNow } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { dateTime } from "../../ui/formats.js";
import { Action, Notice, notify } from "../../ui/notice.js";
import { h, useLayoutEffect, useState } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { nameCell, nameOf } from "../goods/catalogue.js";
import { focusPicker, Picker } from "../goods/picker.js";
import { StyleList, useStyles } from "../goods/styles.js";
import { isMeant, quantityCell, removeButton, scanPrompt, useTally } from "../goods/tally-view.js";
import { parseUnits } from "../goods/units.js";
import { tipList } from "../section.js";
import { draftName, formerTally, hasChanges, MAX_SHELF_LINES, openShelf, saveShelf } from "./shelf-draft.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Item, Line, Tally } from "../goods/tally.js" */

const t = texts("stocktake");
const goods = texts("goods");
const MAX_UNITS = 1e9;

/** @param {Line} line */
function isValid({ typed, product }) {
  const units = parseUnits(typed, product);
  return units !== null && units >= 0 && units <= MAX_UNITS;
}

/**
 * `onEnd` is told when the shelf is saved or given up. `names` are those of the saved shelves.
 * @param {{ stocktake: Pick<Schema<"Stocktake">, "stocktake_id" | "location">, shelf?: Schema<"FullShelf">, names?: string[], onEnd: () => void }} props
 */
export function Counting({ stocktake, shelf, names = [], onEnd }) {
  const id = String(stocktake.stocktake_id);
  const shelfId = shelf?.shelf_id ?? undefined;
  const tally = useTally(draftName(id, shelfId));
  const styles = useStyles();
  const [isScanning, setScanning] = useState(false);
  const [isSaving, setSaving] = useState(false);
  const { lines, reference, pending, waiting = [] } = tally.draft;
  const disabled = Boolean(pending);
  useLayoutEffect(() => {
    shelf ? openShelf(tally, shelf) : takeFormerList(tally, stocktake.location);
    focusPicker();
  }, [tally]);

  /** @param {Item & { tracked?: boolean | null }} product */
  function requireRoom(product) {
    const { lines: present, pending: isLocked } = tally.draft;
    if (product.tracked === false || isLocked) {
      throw new Mistake(goods(isLocked ? "locked" : "untracked"));
    }
    if (present.length >= MAX_SHELF_LINES && !present.some((line) => line.product.product_id === product.product_id)) {
      throw new Mistake(t("shelf_full"));
    }
  }

  /** @param {Item} product @param {number | null} units @param {string} [at] */
  function onPick(product, units, at) {
    requireRoom(product);
    tally.add(product, units, at);
  }

  /** @param {string} text */
  function keepScan(text) {
    if (tally.draft.pending) {
      throw new Mistake(goods("locked"));
    }
    const kept = tally.draft.waiting ?? [];
    const afterLast = kept.length > 0 ? Date.parse(kept[kept.length - 1].at) + 1 : 0; // its time tells a scan apart
    tally.edit({ waiting: [...kept, { text, at: new Date(Math.max(serverNow(), afterLast)).toISOString() }] });
  }

  /** @param {import("../goods/picker.js").KeptScan} scan */
  function dropScan({ text, at }) {
    tally.edit({ waiting: tally.draft.waiting?.filter((one) => one.text !== text || one.at !== at) });
  }

  async function isReady() {
    for (const line of lines) {
      if (!isValid(line)) {
        throw new Mistake(goods("needs_quantity", { name: nameOf(line.product) }));
      }
      if (!(await isMeant(Number(parseUnits(line.typed, line.product)), line.product))) {
        return false;
      }
    }
    const name = reference.trim();
    const isKnown = names.some((other) => other.localeCompare(name, undefined, { sensitivity: "base" }) === 0);
    return !isKnown || confirm({ title: t("same_name", { name }), text: t("same_name_text"), action: t("add_anyway") });
  }

  async function save() {
    if (!pending && !(await isReady())) {
      return;
    }
    if (JSON.stringify(tally.draft.lines) !== JSON.stringify(lines)) {
      throw new Mistake(goods("list_changed"));
    }
    setSaving(true);
    await saveShelf(tally, id, shelfId)
      .catch((error) => {
        const text = error instanceof Refused && REFUSALS[error.code];
        throw text ? new Mistake(t(text)) : error;
      })
      .finally(() => setSaving(false));
    notify(t("shelf_saved"));
    end();
  }

  async function discard() {
    const title = shelf ? t("give_up_correction") : goods("discard_question", { count: lines.length + waiting.length });
    if (!hasChanges(tally.draft) || (await confirm({ title, action: t("discard_yes"), isDanger: true }))) {
      tally.edit({ lines: [], reference: "", extras: {}, waiting: [] });
      end();
    }
  }

  function end() {
    styles.clear();
    focusPicker();
    onEnd();
  }

  /** @param {Line[]} rows */
  const drawLines = (rows) =>
    table({
      label: t("shelf"),
      rows,
      keyOf: (line) => line.product.product_id,
      columns: [
        {
          title: goods("product"),
          cell: ({ product, problem }) => [
            nameCell(product),
            problem && h("span", { class: "failure", role: "alert" }, t("not_in_scope")),
          ],
        },
        { title: t("counted_at"), isWide: true, cell: (line) => dateTime(line.at) },
        { title: t("quantity"), cell: (line) => quantityCell(tally, line, isValid(line), disabled) },
        {
          title: goods("remove"),
          hasHiddenTitle: true,
          isNumber: true,
          cell: ({ product }) => removeButton(product, () => tally.remove(product), disabled),
        },
      ],
    });

  const nameField = h("input", {
    value: reference,
    disabled,
    maxLength: 100,
    onInput: (event) => tally.edit({ reference: event.currentTarget.value }),
  });
  const footer = h(
    "div",
    { class: "scanned-end" },
    h("label", { class: "field" }, t("shelf_name"), nameField),
    h(
      "div",
      { class: "buttons" },
      h(
        "button",
        { type: "button", class: "quiet", disabled, onClick: discard },
        shelf ? texts("ui")("cancel") : goods("discard"),
      ),
      h(Action, { run: save, disabled: isScanning || waiting.length > 0 }, t("save_shelf")),
    ),
  );
  const hasBegun = Boolean(shelf) || lines.length + waiting.length > 0;
  const tips = tipList([
    ["sales", t("tip_sales")],
    ["stock", t("tip_all_units")],
    ["check", t("tip_shelves")],
  ]);
  const later = { scans: waiting, keep: keepScan, remove: dropScan };
  return h(
    "div",
    { class: "card stack scanned" },
    h(Picker, { onPick, onBusy: setScanning, styles, later }),
    waiting.length > 0 && h(Notice, { kind: "warn" }, t("waiting", { count: waiting.length })),
    pending && !isSaving && h(Notice, { kind: "warn" }, goods("pending", { button: t("save_shelf") })),
    shelf && h("p", { class: "soft" }, t("correction_hint")),
    !hasBegun && styles.chosen.length === 0 && [scanPrompt(t("empty"), t("explanation")), tips],
    h(StyleList, {
      styles,
      lines,
      typedOf: (line) => line.typed,
      onType: (product, typed) => tally.type(product, typed),
      onRemove: (product) => tally.remove(product),
      drawLines,
      takesZero: true,
      disabled,
    }),
    hasBegun && footer,
  );
}

/** The texts for the refusals of a shelf, by their codes. @type {Record<string, string | undefined>} */
const REFUSALS = {
  REFERENCE_INVALID: "some_not_in_scope",
  VERSION_STALE: "shelf_overtaken",
  OPERATION_NOT_ALLOWED: "shelf_of_colleague",
};

/** @param {Tally} tally @param {string} location */
function takeFormerList(tally, location) {
  const former = formerTally(location);
  if (former.draft.lines.length > 0 && !hasChanges(tally.draft)) {
    tally.edit({ lines: former.draft.lines.map(({ product, typed, at }) => ({ product, typed, at })) });
    localStorage.removeItem(former.storageKey);
  }
}
