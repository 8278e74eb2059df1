// The latest edits of several products and the first units of new ones, and their undo.

import { confirm } from "../../ui/dialog.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { listChanges, undoBatches } from "../goods/batches.js";
import { changeTable } from "../goods/change-table.js";
import { FIRST_UNITS } from "./first-units.js";

/** @import { Change } from "../goods/batches.js" */

const t = texts("edits");
const label = texts("products");

export const REFERENCE = "Edit of several products";
/** Up to version 1.2.0, a view of its own changed the prices of a category. These changes can still be undone. */
export const PRICE_CHANGES = "Prices of a category";

/** Undo an edit, and return what to tell people. @param {Change} change */
export async function undoEdit({ batches }) {
  const kept = await undoBatches(batches.map((batch) => batch.batch_id));
  return { text: t("undone"), warning: kept.length ? t("not_undone", { count: kept.length }) : "" };
}

/** Each new product has its own, so many more are listed. */
const MAX_FIRST_UNITS = 100;

async function readChanges() {
  const [edits, prices, firstUnits] = await Promise.all([
    listChanges(REFERENCE),
    listChanges(PRICE_CHANGES),
    listChanges(FIRST_UNITS, { kinds: ["adjustments", "counts"], limit: MAX_FIRST_UNITS }),
  ]);
  /** @param {Change} change */
  const originOf = ({ batches }) => label(batches[0].kind === "counts" ? "origin_owned" : "origin_bought");
  return {
    edits: [...edits, ...prices],
    firstUnits: firstUnits.map((one) => ({ ...one, title: `${one.title} · ${originOf(one)}` })),
  };
}

export function Edits() {
  const changes = useLoad(readChanges, []);
  const [outcome, setOutcome] = useState({ text: "", warning: "" });

  /** @param {Change} change */
  async function undo(change) {
    const question = {
      title: t("undo_question", { title: change.title }),
      text: t("undo_text"),
      action: t("undo"),
      cancel: t("back"),
    };
    if (await confirm(question)) {
      setOutcome(await undoEdit(change));
      await changes.reload();
    }
  }

  return [
    h(Heading, { title: label("edits"), back: [href("products"), label("title")] }),
    outcome.text && h(Notice, { kind: "good" }, outcome.text),
    outcome.warning && h(Notice, { kind: "warn" }, outcome.warning),
    loaded(changes, ({ edits, firstUnits }) => [
      edits.length > 0 && changeTable(edits, undo),
      firstUnits.length > 0 && [
        h("h2", null, label("first_units")),
        h("p", { class: "soft" }, t("first_units_text")),
        changeTable(firstUnits, undo, label("first_units")),
      ],
      edits.length + firstUnits.length === 0 && h(Empty, { title: t("empty"), text: t("empty_text") }),
    ]),
  ];
}
