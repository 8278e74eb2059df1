// The latest edits of several products and the first units of new ones, and their undo.

import { hasWords } from "../../shared/plain-text.js";
import { call } from "../../ui/api.js";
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
import { askToUndo, noteOf, undoneMark } from "../goods/undo.js";
import { FIRST_UNITS } from "./first-units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Action"> & { title: string }} Change */

const t = texts("edits");
const label = texts("products");

export const REFERENCE = "Edit of several products";
/** Up to version 1.2.0, a view of its own changed the prices of a category. These changes can still be undone. */
export const PRICE_CHANGES = "Prices of a category";

const MAX_EDITS = 10;
/** Each new product has its own, so many more are listed. */
const MAX_FIRST_UNITS = 100;

/**
 * Show what the undo of an edit would change, and do it. Return what to tell people, or null if they keep the edit.
 * @param {string} actionId @param {string} title
 */
export async function undoEdit(actionId, title, isFirstUnits = false) {
  const outcome = await askToUndo(actionId, t("undo_question", { title }));
  if (!outcome?.refused) {
    return outcome && { text: t("undone"), warning: "" };
  }
  return {
    text: t(outcome.undone ? "partly_undone" : "nothing_undone"),
    warning: t(isFirstUnits ? "units_not_undone" : "not_undone", { count: outcome.refused }),
  };
}

async function readChanges() {
  /** @param {string} reference @param {number} limit */
  const read = async (reference, limit) => (await call("GET", "/actions", { query: { reference, limit } })).actions;
  const lists = [read(REFERENCE, MAX_EDITS), read(PRICE_CHANGES, MAX_EDITS), read(FIRST_UNITS, MAX_FIRST_UNITS)];
  const all = (await Promise.all(lists)).flat().map((action) => ({ ...action, title: titleOf(action) }));
  return all.sort((one, other) => other.created_at.localeCompare(one.created_at));
}

/** @param {Schema<"Action">} action */
function titleOf(action) {
  const origin = label(action.kind === "counts" ? "origin_owned" : "origin_bought");
  return kindOf(action) === "units" ? `${noteOf(action)} · ${origin}` : noteOf(action);
}

/** @param {Schema<"Action">} action */
const kindOf = ({ reference }) => (reference === FIRST_UNITS ? "units" : "edits");

export function Edits() {
  const changes = useLoad(readChanges, []);
  const state = useListState({ search: "", kind: ["", "edits", "units"] });
  const [outcome, setOutcome] = useState({ text: "", warning: "" });

  /** @param {Change} change */
  async function undo(change) {
    const result = await undoEdit(change.action_id, change.title, kindOf(change) === "units");
    if (result) {
      setOutcome(result);
      await changes.reload();
    }
  }

  /** An undo that was cut short can be repeated, so the button stays. @param {Change} change */
  const undoButton = (change) =>
    h(Action, { run: () => undo(change), class: "bare" }, t(change.undone ? "undo_again" : "undo"));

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
      keyOf: (change) => change.action_id,
      empty: h(Empty, { title: t("empty"), text: t("empty_text") }),
      summary: rows?.some((one) => kindOf(one) === "units") && t("first_units_text"),
      columns: [
        {
          title: t("change"),
          cell: (change) => [change.title, " ", undoneMark(change.undone)],
          note: (change) => kindOf(change) === "units" && label("first_units"),
        },
        {
          title: t("when"),
          place: "note",
          cell: (change) => h("span", { class: "number" }, dateTime(change.created_at)),
        },
        { title: t("who"), cell: (change) => signedBy(change.created_by) },
        may("undo_action") && { title: t("undo"), place: "action", cell: undoButton },
      ],
    }),
  ];
}
