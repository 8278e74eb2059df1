// How a file is read: its kind, and the field of each column. People confirm or correct both here.

import { Mistake } from "../../ui/errors.js";
import { Action } from "../../ui/notice.js";
import { h, useLayoutEffect, useRef } from "../../ui/preact.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { language, texts } from "../../ui/texts.js";
import { Finding } from "../section.js";
import { allowedKinds, namesSupplier } from "./options.js";
import { nameColumn } from "./rows.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"SpreadsheetColumn">} Column */
/** @typedef {Record<string, string>} Assigned Fields by `@` and a column's letter. An empty one leaves the column out. */
/** @typedef {{ label: string, kind: string | null, columns: Assigned, goods?: string, encoding?: string }} Answer */
/**
 * @typedef {object} Layout
 * @property {string | null} kind
 * @property {string[]} fields The fields of that kind.
 * @property {Column[]} columns
 * @property {string} [refusal] Why the store can't go on.
 * @property {Answer[]} [choices] The likely answers to that.
 */

const t = texts("import");

const UNDECIDED = "?";

/** What a question can be about, other than the kind and the columns. @type {("goods" | "encoding")[]} */
const OTHER_TOPICS = ["goods", "encoding"];

/** The fields that several columns can have. */
const SEVERAL = ["", "barcode", "option", "phone", "location", "has_tax", "tags", "added_tag", "on_hand"];

/** @param {Column} column */
const keyOf = (column) => `@${column.letter}`;

/** A column whose field people have given to another one needs a new decision. @param {Layout} layout @param {Assigned} assigned @param {Column} column */
function fieldOf({ fields }, assigned, column) {
  const chosen = assigned[keyOf(column)];
  if (chosen === "" || fields.includes(chosen)) {
    return chosen;
  }
  const field = column.read_as ?? "";
  const isLost = field && (!fields.includes(field) || Object.values(assigned).includes(field));
  return column.needs_decision || (isLost && !SEVERAL.includes(field)) ? UNDECIDED : field;
}

/** @param {Layout} layout @param {Assigned} assigned @param {Column} column @param {string} field */
function assign(layout, assigned, column, field) {
  const rivals = layout.columns.filter(
    (one) => field && SEVERAL.includes(field) && fieldOf(layout, assigned, one) === field,
  );
  const kept = Object.entries(assigned).filter(([, one]) => one !== field || SEVERAL.includes(field));
  // The store reads no other column as a field that people have assigned.
  return Object.fromEntries([...kept, ...[...rivals, column].map((one) => [keyOf(one), field])]);
}

/**
 * @param {object} props
 * @param {Layout} props.layout
 * @param {Assigned} props.assigned
 * @param {boolean} props.isBusy
 * @param {(assigned: Assigned) => void} props.onAssign
 * @param {(kind: string | null, assigned: Assigned, answer?: Answer) => void} props.onAnswer
 * @param {() => void} props.onConfirm
 */
export function LayoutCheck({ layout, assigned, isBusy, onAssign, onAnswer, onConfirm }) {
  const { kind, columns, refusal, choices = [] } = layout;
  const title = useRef(/** @type {HTMLHeadingElement | null} */ (null));
  useLayoutEffect(() => {
    title.current?.focus({ preventScroll: true });
    title.current?.scrollIntoView({ block: "nearest" });
  }, [layout]);
  const kinds = allowedKinds();
  const answers = choices.filter((one) => !one.kind || kinds.includes(one.kind));
  const undecided = kind ? columns.filter((one) => fieldOf(layout, assigned, one) === UNDECIDED) : [];
  const options = layout.fields
    .map((field) => [field, t(`field_${field}`)])
    .sort((one, other) => one[1].localeCompare(other[1], language));

  function confirmAll() {
    if (undecided.length > 0) {
      throw new Mistake(t("decide_first", { columns: undecided.map(nameColumn).join(", ") }));
    }
    onConfirm();
  }

  const leaveOut = () => onAssign({ ...assigned, ...Object.fromEntries(undecided.map((one) => [keyOf(one), ""])) });

  /** @param {Column} column */
  function showColumn(column) {
    const value = fieldOf(layout, assigned, column);
    const isOpen = undecided.includes(column);
    return h(
      "li",
      { key: column.letter, class: isOpen ? "undecided" : "" },
      kind
        ? h(Select, {
            label: nameColumn(column),
            value,
            options: [...(isOpen ? [[UNDECIDED, t("choose_field")]] : []), ["", t("not_read")], ...options],
            onChange: (field) => onAssign(assign(layout, assigned, column, field)),
          })
        : h("strong", null, nameColumn(column)),
      // A supplier calls its codes SKUs, too. The store trusts only those that a person has assigned.
      kind &&
        namesSupplier(kind) &&
        value === "sku" &&
        assigned[keyOf(column)] !== "sku" &&
        h(Action, { class: "quiet", run: () => onAssign(assign(layout, assigned, column, "sku")) }, t("own_skus")),
      h(
        "div",
        { class: "soft small samples" },
        (column.samples.length > 0 ? column.samples : [t("no_values")]).map((text) => h("div", null, text)),
      ),
    );
  }

  const topic = OTHER_TOPICS.find((name) => choices.some((one) => one[name]));
  const question = [
    h("h2", { ref: title, tabIndex: -1, class: "lead" }, t(topic ?? "question")),
    refusal ? h(Finding, { kind: "warn" }, refusal) : h("p", { class: "soft" }, t("check_layout")),
    answers.map((one) =>
      h(
        Action,
        { key: one.label, class: "quiet", run: () => onAnswer(one.kind, { ...assigned, ...one.columns }, one) },
        one.label,
      ),
    ),
  ];
  if (topic) {
    return h("fieldset", { class: "card stack", disabled: isBusy, "aria-label": t(topic) }, question);
  }
  return h(
    "fieldset",
    { class: "card stack", disabled: isBusy, "aria-label": t("question") },
    question,
    kind && h("p", null, t("read_as"), " ", h("strong", null, t(`kind_${kind}`))),
    h("ul", { class: "file-columns", "aria-label": t("file_columns") }, columns.map(showColumn)),
    h(
      "details",
      { key: kind, open: !kind && answers.length === 0 },
      h("summary", null, t("other_kind")),
      h(
        "div",
        { class: "buttons" },
        kinds
          .filter((one) => one !== kind)
          .map((one) => h(Action, { key: one, class: "quiet", run: () => onAnswer(one, {}) }, t(`kind_${one}`))),
      ),
    ),
    undecided.length > 0 && h(Finding, { kind: "warn" }, t("undecided", { count: undecided.length })),
    kind && [
      h(
        "div",
        { class: "buttons" },
        h(Action, { key: undecided.length, run: confirmAll }, t("confirm_layout")),
        undecided.length > 1 && h(Action, { class: "quiet", run: leaveOut }, t("leave_out")),
      ),
      h("p", { class: "soft small" }, t(may("batch_products") ? "remembers" : "manager_remembers")),
    ],
  );
}
