// The latest edits of several products and the first units of new ones, and their undo.

import { hasWords } from "../../shared/plain-text.js";
import { confirm } from "../../ui/dialog.js";
import { dateTime } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { listChanges, readUndone, undoBatches, undoneMark } from "../goods/batches.js";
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
  const isFirstUnits = kindOf(change) === "units";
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
  const titled = firstUnits.map((one) => ({ ...one, title: `${one.title} · ${originOf(one)}` }));
  const all = await withUndone([...edits, ...prices, ...titled]);
  return all.sort((one, other) => timeOf(other).localeCompare(timeOf(one)));
}

/** @param {Change} change */
const timeOf = ({ batches }) => String(batches[0].created_at);

/** @param {Change} change */
const kindOf = ({ batches }) => (batches[0].reference === FIRST_UNITS ? "units" : "edits");

export function Edits() {
  const changes = useLoad(readChanges, []);
  const state = useListState({ search: "", kind: ["", "edits", "units"] });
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

  /** An undo that was cut short can be repeated, so the button stays. @param {Change} change */
  const undoButton = (change) =>
    h(Action, { run: () => undo(change), class: "bare" }, t(undoneMark(change.undone) ? "undo_again" : "undo"));

  const { kind } = state.values;
  const rows = changes.data?.filter((one) => (!kind || kindOf(one) === kind) && hasWords(state.words, [one.title]));
  const kinds = [
    ["", t("kind_all")],
    ["edits", t("kind_edits")],
    ["units", label("first_units")],
  ];
  return [
    h(Heading, { title: label("edits"), back: [href("products"), label("title")] }),
    outcome.text && h(Notice, { kind: outcome.warning ? "warn" : "good" }, `${outcome.text} ${outcome.warning}`),
    list({
      label: t("latest"),
      state,
      search: texts("ui")("search"),
      chips: h(Chip, { label: t("kind"), options: kinds, ...state.bind("kind") }),
      rows: { ...changes, data: rows },
      wraps: true,
      keyOf: (change) => change.batches[0].batch_id,
      empty: h(Empty, { title: t("empty"), text: t("empty_text") }),
      summary: rows?.some((one) => kindOf(one) === "units") && t("first_units_text"),
      columns: [
        {
          title: t("change"),
          cell: (change) => [change.title, " ", undoneMark(change.undone)],
          note: (change) => kindOf(change) === "units" && label("first_units"),
        },
        { title: t("when"), place: "note", cell: (change) => h("span", { class: "number" }, dateTime(timeOf(change))) },
        { title: t("who"), cell: ({ batches }) => signedBy(batches[0].created_by) },
        may("take_back_batch") && { title: t("undo"), place: "action", cell: undoButton },
      ],
    }),
  ];
}
