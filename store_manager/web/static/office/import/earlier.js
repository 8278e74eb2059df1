// The earlier imports, what became of them, and their undo.

import { hasWords } from "../../shared/plain-text.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { dateTime } from "../../ui/formats.js";
import { useListState } from "../../ui/list/address.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h, useRef, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { readUndone, undoneMark } from "../goods/batches.js";
import { REFERENCE as EDITS, PRICE_CHANGES } from "../products/edits.js";
import { Finding, Section } from "../section.js";
import { undo } from "./batches.js";
import { useProgress } from "./progress.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("import");

/** Many changes have each of these references, so an undo by reference would take back all of them. */
const SHARED_REFERENCES = [PRICE_CHANGES, EDITS];

/** To learn what an undo has achieved, every line has to be read. That takes too long for a file of more batches. */
const MAX_CHECKED_BATCHES = 20;

/** Return what the undo of a file has achieved, or "unchecked". @param {string} reference */
async function readUndoneOf(reference) {
  const { batches, next } = await call("GET", "/batches", { query: { reference, limit: MAX_CHECKED_BATCHES } });
  return next ? "unchecked" : readUndone({ batches });
}

/** A batch's head tells only that somebody has tried an undo. @param {{ reference: string, undos: number }} props */
function UndoMark({ reference, undos }) {
  const { data, error } = useLoad(() => readUndoneOf(reference), [reference, undos]);
  if (data === "unchecked" || error) {
    return h("span", { class: "mark" }, t("undo_tried"));
  }
  return data === "none" ? h("span", { class: "mark warn" }, t("undo_failed")) : undoneMark(data);
}

/** @param {{ imports: number, undos: number, onUndone: () => void }} props It reads again when a count changes. */
export function EarlierImports({ imports, undos, onUndone }) {
  const state = useListState({ search: "" });
  const pages = usePages(
    async (cursor) => {
      const { batches, next } = await call("GET", "/batches", { query: { cursor } });
      const imported = batches.filter(({ reference }) => reference && !SHARED_REFERENCES.includes(reference));
      return { rows: imported.filter(({ reference }) => hasWords(state.words, [reference])), next };
    },
    [imports, state.words],
  );
  const progress = useProgress();
  const [outcome, setOutcome] = useState(
    /** @type {{ imports: number, undone: number, refused: number } | null} */ (null),
  );

  /** @param {Schema<"BatchHead">} batch */
  async function undoImport(batch) {
    const reference = batch.reference ?? "";
    if (
      await confirm({
        title: t("undo_title", { reference }),
        text: t("undo_text"),
        action: t("undo_now"),
        isDanger: true,
      })
    ) {
      setOutcome({ imports, ...(await progress.run("undoing", (onProgress) => undo(reference, onProgress))) });
      onUndone();
      await pages.reload();
    }
  }

  /** An undo that was interrupted or refused may be repeated. @param {Schema<"BatchHead">} batch */
  function undoButton(batch) {
    const action = t(batch.taken_back_at ? "undo_again" : "undo");
    const label = t("undo_named", { action, reference: batch.reference });
    return h(
      ActionMenu,
      { name: texts("list")("actions_of", { name: batch.reference }) },
      h(Action, { run: () => undoImport(batch), "aria-label": label }, action),
    );
  }

  // A file is sent as several batches with one reference.
  const files = pages.data?.filter(
    (batch, index, all) => all.findIndex((one) => one.reference === batch.reference) === index,
  );
  // The search appears with the first import, and stays while it finds nothing.
  const isSearchable = useRef(false);
  isSearchable.current ||= Boolean(state.words || files?.length || pages.hasMore);
  return h(
    Section,
    { title: t("earlier") },
    progress.bar,
    outcome?.imports === imports &&
      h(
        Finding,
        { kind: outcome.refused ? "warn" : "good" },
        t("undone", { count: outcome.undone }),
        outcome.refused > 0 && ` ${t("not_undone", { count: outcome.refused })}`,
      ),
    list({
      label: t("earlier"),
      state,
      search: isSearchable.current && t("find_earlier"),
      rows: { ...pages, data: files },
      keyOf: (batch) => batch.batch_id,
      empty: h("p", { class: "soft" }, t("no_earlier")),
      columns: [
        { title: t("reference"), isLong: true, cell: (batch) => batch.reference },
        {
          title: texts("edits")("when"),
          place: "note",
          cell: (batch) => [dateTime(batch.created_at), signedBy(batch.created_by)].filter(Boolean).join(" · "),
        },
        {
          title: t("earlier_status"),
          place: "figure",
          cell: ({ reference, taken_back_at }) =>
            taken_back_at
              ? h(UndoMark, { reference: reference ?? "", undos })
              : h("span", { class: "mark good" }, t("is_imported")),
        },
        may("take_back_batch") && { title: t("undo"), place: "action", cell: undoButton },
      ],
    }),
  );
}
