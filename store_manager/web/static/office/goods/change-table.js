// The latest changes that batches have made, each with its undo.

import { dateTime } from "../../ui/formats.js";
import { Action } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";

/** @import { Change } from "./batches.js" */

const t = texts("edits");

/** @param {Change[]} rows @param {(change: Change) => Promise<void>} undo */
export function changeTable(rows, undo, label = t("latest")) {
  /** @param {Change} change */
  const wasUndone = ({ undone }) => undone === "all" || undone === "some";
  // An undo that was cut short can be repeated, so the button stays.
  /** @param {Change} change */
  const undoCell = (change) =>
    may("take_back_batch") &&
    h(Action, { run: () => undo(change), class: "quiet" }, t(wasUndone(change) ? "undo_again" : "undo"));
  /** @param {Change} change */
  const titleCell = (change) => [
    change.title,
    " ",
    wasUndone(change) && h("span", { class: "mark" }, t(change.undone === "all" ? "was_undone" : "was_partly_undone")),
  ];
  return table({
    label,
    rows,
    keyOf: (change) => change.batches[0].batch_id,
    columns: [
      { title: t("change"), cell: titleCell },
      { title: t("when"), cell: ({ batches }) => dateTime(String(batches[0].created_at)) },
      { title: t("who"), isWide: true, cell: ({ batches }) => signedBy(batches[0].created_by) },
      { title: t("undo"), hasHiddenTitle: true, isNumber: true, cell: undoCell },
    ],
  });
}
