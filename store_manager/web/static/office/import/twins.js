// The rows that would add a twin of a customer. Each is added, unless people choose that customer or leave it out.

import { number } from "../../ui/formats.js";
import { Action } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { Entry, entriesEnd, entryList } from "../section.js";
import { MAX_SHOWN_ROWS } from "./batches.js";

/** @import { Answer } from "./matching.js" */
/** @typedef {import("../../ui/api.js").Schema<"SpreadsheetSurprise">} Twin */
/** @typedef {(answers: [number, Answer | undefined][]) => Promise<void>} OnAnswers By row. Undefined takes an answer back. */

const t = texts("import");
const customers = texts("customers");

/** @param {Twin} twin @returns {[string, Answer | undefined]} */
function choiceFor({ reason, user_id }) {
  if (reason === "customer_chosen") {
    return [customers("add_anyway"), undefined];
  }
  return user_id
    ? [customers("use_twin"), { product: null, userId: user_id }]
    : [t("leave_row_out"), { product: null }];
}

/** @param {{ twins: Twin[], onAnswers: OnAnswers }} props */
export function Twins({ twins, onAnswers }) {
  /** @param {Twin} twin */
  function draw(twin) {
    const { row, message } = twin;
    const [action, answer] = choiceFor(twin);
    const button = {
      class: "quiet",
      run: () => onAnswers([[row, answer]]),
      "aria-label": t("for_row", { action, row }),
    };
    return h(Entry, { key: row, name: `${t("row")} ${row}`, note: message }, h(Action, button, action));
  }
  const likeliest = twins.filter(({ reason, user_id }) => user_id && reason === "same_name_and_phone");
  const chooseAll = () => onAnswers(likeliest.map((twin) => [twin.row, choiceFor(twin)[1]]));
  const shown = twins.slice(0, MAX_SHOWN_ROWS).sort((one, other) => one.row - other.row);
  return (
    twins.length > 0 &&
    h(
      "details",
      { open: true },
      h("summary", null, `${t("twins")} (${number(twins.length)})`),
      h("p", { class: "soft" }, t("twins_text")),
      entryList(shown.map(draw)),
      twins.length > shown.length && h("p", { class: "soft" }, t("further", { count: twins.length - shown.length })),
      likeliest.length > 1 &&
        entriesEnd(h(Action, { class: "quiet", run: chooseAll }, t("use_twins", { rows: number(likeliest.length) }))),
    )
  );
}
