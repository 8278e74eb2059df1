// The earlier imports, what became of them, and their undo.

import { hasWords } from "../../shared/plain-text.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { dateTime } from "../../ui/formats.js";
import { useListState } from "../../ui/list/address.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h, useRef, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { askToUndo, noteOf, undoneMark } from "../goods/undo.js";
import { REFERENCE as EDITS, PRICE_CHANGES } from "../products/edits.js";
import { Finding, Section } from "../section.js";
import { useProgress } from "./progress.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("import");

/** The edits of products have their own list. */
const OF_EDITS = [PRICE_CHANGES, EDITS];

/** @param {Schema<"Action">} action */
const nameOf = (action) => [action.reference, noteOf(action)].filter(Boolean).join(" · ");

/** @param {{ imports: number, onUndone: () => void }} props It reads again after each import. */
export function EarlierImports({ imports, onUndone }) {
  const state = useListState({ search: "" });
  const pages = usePages(
    async (cursor) => {
      const { actions, next } = await call("GET", "/actions", { query: { cursor } });
      const imported = actions.filter(({ reference }) => reference && !OF_EDITS.includes(reference));
      return { rows: imported.filter((action) => hasWords(state.words, [nameOf(action)])), next };
    },
    [imports, state.words],
  );
  const progress = useProgress();
  const [outcome, setOutcome] = useState(
    /** @type {{ imports: number, undone: number, refused: number } | null} */ (null),
  );

  /** @param {Schema<"Action">} action */
  async function undoImport(action) {
    const undone = await askToUndo(action.action_id, t("undo_title", { reference: nameOf(action) }), progress.run);
    if (undone) {
      setOutcome({ imports, ...undone });
      onUndone();
      await pages.reload();
    }
  }

  /** An undo that was interrupted or refused may be repeated. @param {Schema<"Action">} action */
  function undoButton(action) {
    const verb = t(action.undone ? "undo_again" : "undo");
    const label = t("undo_named", { action: verb, reference: nameOf(action) });
    return h(
      ActionMenu,
      { name: texts("list")("actions_of", { name: nameOf(action) }) },
      h(Action, { run: () => undoImport(action), "aria-label": label }, verb),
    );
  }

  // The search appears with the first import, and stays while it finds nothing.
  const isSearchable = useRef(false);
  isSearchable.current ||= Boolean(state.words || pages.data?.length || pages.hasMore);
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
      rows: pages,
      keyOf: (action) => action.action_id,
      empty: h("p", { class: "soft" }, t("no_earlier")),
      columns: [
        { title: t("reference"), isLong: true, cell: nameOf },
        {
          title: texts("edits")("when"),
          place: "note",
          cell: (action) => [dateTime(action.created_at), signedBy(action.created_by)].filter(Boolean).join(" · "),
        },
        {
          title: t("earlier_status"),
          place: "figure",
          cell: ({ undone }) => undoneMark(undone) ?? h("span", { class: "mark good" }, t("is_imported")),
        },
        may("undo_action") && { title: t("undo"), place: "action", cell: undoButton },
      ],
    }),
  );
}
