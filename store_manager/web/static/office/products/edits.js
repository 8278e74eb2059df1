// The latest edits of several products and the first units of new ones, and their undo.

import { confirm } from "../../ui/dialog.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { listChanges, readUndone, undoBatches } from "../goods/batches.js";
import { changeTable } from "../goods/change-table.js";
import { FIRST_UNITS } from "./first-units.js";

/** @import { Change } from "../goods/batches.js" */

const t = texts("edits");
const label = texts("products");

export const REFERENCE = "Edit of several products";
/** Up to version 1.2.0, a view of its own changed the prices of a category. These changes can still be undone. */
export const PRICE_CHANGES = "Prices of a category";

/** Undo an edit, and return what to tell people. @param {Change} change */
export async function undoEdit(change) {
  const kept = await undoBatches(change.batches.map((batch) => batch.batch_id));
  if (kept.length === 0) {
    return { text: t("undone"), warning: "" };
  }
  const isFirstUnits = change.batches[0].reference === FIRST_UNITS;
  return {
    text: t((await readUndone(change)) === "none" ? "nothing_undone" : "partly_undone"),
    warning: t(isFirstUnits ? "units_not_undone" : "not_undone", { count: kept.length }),
  };
}

/** Return changes with what an undo has achieved, if somebody has tried one. @param {Change[]} changes */
const withUndone = (changes) =>
  Promise.all(
    changes.map(async (one) =>
      one.batches.some((batch) => batch.taken_back_at) ? { ...one, undone: await readUndone(one) } : one,
    ),
  );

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
    edits: await withUndone([...edits, ...prices]),
    firstUnits: await withUndone(firstUnits.map((one) => ({ ...one, title: `${one.title} · ${originOf(one)}` }))),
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
    outcome.text && h(Notice, { kind: outcome.warning ? "warn" : "good" }, `${outcome.text} ${outcome.warning}`),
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
