// Undoes one action, such as an import or a delivery. It first shows what that will change, and asks.

import { call, hooks } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { decimalInput, number } from "../../ui/formats.js";
import { isChain, locationName } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { hasText, texts } from "../../ui/texts.js";
import { MAX_SHOWN_ROWS } from "../import/batches.js";
import { brief, nameField } from "../import/rows.js";
import { BATCH_TIMEOUT_MS, explainProblem, untilKnown } from "./batches.js";
import { nameOf } from "./catalogue.js";
import { showUnits } from "./units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { OnProgress } from "../import/batches.js" */
/** @typedef {Schema<"UndoLine">} Line */
/** @typedef {{ count: number, lines: Line[] }} Group The lines with one outcome. Only the first ones are kept. */
/** @typedef {{ undone: number, refused: number, keptNames: string[] }} Outcome */
/** @typedef {<T>(name: string, task: (onProgress: OnProgress) => Promise<T>) => Promise<T>} Run */

const t = texts("undo");

/** For a page without a bar of its own. @type {Run} */
async function runInCorner(name, task) {
  let percent = 0;
  /** @type {OnProgress} */
  const show = ({ done, all, isWaiting }) => {
    percent = all ? (100 * (done ?? 0)) / all : percent;
    hooks.progress?.(name, percent, texts("import")(isWaiting ? "waiting" : name));
  };
  show({});
  try {
    return await task(show);
  } finally {
    hooks.progress?.(name, null);
  }
}

/**
 * Show what the undo of an action would change, and do it if the person agrees. Return null if not.
 * @param {string} actionId @param {string} title The question. @param {Run} run Shows the progress.
 * @returns {Promise<Outcome | null>}
 */
export async function askToUndo(actionId, title, run = runInCorner) {
  /** @param {string | null} cursor */
  const optionsOf = (cursor) => ({ path: { action_id: actionId }, query: { cursor }, timeoutMs: BATCH_TIMEOUT_MS });
  const expected = await run("previewing", (onProgress) =>
    collect((cursor) => call("GET", "/actions/{action_id}/undo", optionsOf(cursor)), onProgress),
  );
  const { changed, refused } = expected;
  const isAgreed = await confirm({
    title,
    text: changed.count ? undefined : t(refused.count ? "all_refused" : "nothing"),
    content: h(
      "div",
      { class: "stack undo-preview" },
      listLines(refused, t("stay", { count: refused.count }), t("why"), describeRefusal),
      listLines(changed, t("go_back", { count: changed.count }), t("change"), describeChange),
    ),
    action: t(changed.count ? "undo_now" : "try_anyway"),
    cancel: t("keep"),
    isDanger: true,
  });
  if (!isAgreed) {
    return null;
  }
  const { refused: kept } = await run("undoing", (onProgress) =>
    collect((cursor) => call("DELETE", "/actions/{action_id}", optionsOf(cursor)), onProgress),
  );
  // A repeated request can't tell which lines its first attempt has undone, so the preview gives their number.
  const undone = Math.max(changed.count + refused.count - kept.count, 0);
  return { undone, refused: kept.count, keptNames: kept.lines.map(nameLine) };
}

/**
 * Go through all batches of an action, and group their lines by outcome.
 * @param {(cursor: string | null) => Promise<Schema<"Undo">>} request @param {OnProgress} onProgress
 */
async function collect(request, onProgress) {
  /** @type {Record<string, Group>} */
  const groups = { changed: { count: 0, lines: [] }, refused: { count: 0, lines: [] } };
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"Undo">} */
    const part = await untilKnown(() => request(cursor), onProgress);
    for (const line of part.lines.filter(({ outcome }) => outcome in groups)) {
      const group = groups[line.outcome];
      group.count += 1;
      if (group.lines.length < MAX_SHOWN_ROWS) {
        group.lines.push(line);
      }
    }
    onProgress({ done: part.batches - part.left, all: part.batches });
    cursor = part.next;
  } while (cursor);
  return groups;
}

/** @param {Group} group @param {string} label @param {string} column @param {(line: Line) => string} describe */
function listLines({ count, lines }, label, column, describe) {
  /** @param {Line} line */
  const nameCell = (line) =>
    h("div", { class: "named" }, nameLine(line), line.product && h("span", { class: "soft small" }, line.product.sku));
  return (
    count > 0 &&
    h(
      "section",
      null,
      h("h3", null, h("span", { class: lines[0].problem ? "mark warn" : "mark" }, label)),
      table({
        label,
        rows: lines,
        columns: [
          { title: t(`subject_${lines[0].subject}`), cell: nameCell },
          { title: column, cell: describe },
        ],
      }),
      count > lines.length && h("p", { class: "soft" }, texts("import")("further", { count: count - lines.length })),
    )
  );
}

/** @param {Line} line */
const nameLine = ({ product, name, subject }) => (product ? nameOf(product) : (name ?? t(`subject_${subject}`)));

/** Return each stock that changes, with its units now and afterwards. @param {Line} line */
function describeStocks({ product, location, from, to }) {
  /** @param {Record<string, any> | null} values @returns {Record<string, number>} */
  const unitsOf = (values) => ({
    ...(values && "quantity" in values && { [location]: values.quantity }),
    ...values?.other_stocks,
  });
  const afterwards = unitsOf(to);
  return Object.entries(unitsOf(from))
    .filter(([code, units]) => product && units !== (afterwards[code] ?? 0))
    .map(([code, units]) =>
      t(isChain() ? "stock_at" : "stock", {
        location: locationName(code),
        before: showUnits(units, /** @type {any} */ (product)),
        after: showUnits(afterwards[code] ?? 0, /** @type {any} */ (product)),
      }),
    );
}

/** @param {Line} line */
function describeChange(line) {
  const { subject } = line;
  const from = /** @type {Record<string, any>} */ (line.from);
  if (line.to === null) {
    const removal = t(`removed_${subject}`, { amount: decimalInput(from.balance) });
    const returned = from.received > 0 && t("returned", { units: number(from.received) });
    return [removal, returned, ...describeStocks(line)].filter(Boolean).join(" · ");
  }
  const values = Object.entries(line.to)
    .filter(([field]) => !["quantity", "other_stocks"].includes(field))
    .map(([field, former]) => {
      if (hasText("undo", `field_${field}`)) {
        return t(`field_${field}`);
      }
      if (field === "received") {
        return t("returned", { units: number(from.received - Number(former)) });
      }
      const change = { field: nameField(field), before: brief(field, from[field]), after: brief(field, former) };
      return texts("import")("change", change);
    });
  return [...values, ...describeStocks(line)].join(" · ");
}

/** @param {Line} line */
function describeRefusal({ subject, problem, to }) {
  const { code } = /** @type {Schema<"Problem">} */ (problem);
  const situation = code === "CONFLICT" ? `${subject}_${to ? "changed" : "new"}` : code.toLowerCase();
  return hasText("undo", `why_${situation}`) ? t(`why_${situation}`) : explainProblem(problem);
}

/** Return a mark that says what an undo has achieved. @param {Schema<"Action">["undone"]} undone */
export const undoneMark = (undone) =>
  undone && h("span", { class: undone === "none" ? "mark warn" : "mark" }, t(`undone_${undone}`));

/** Return the note of an action. An older release has ended it with a random tag. @param {Schema<"Action">} action */
export const noteOf = ({ note }) => (note ?? "").replace(/ #[0-9a-f]{8}$/, "");
