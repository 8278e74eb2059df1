// One file on its way in: its options, its layout, the preview, and the import.

import { call, Refused } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { dateTime, fromShopClock } from "../../ui/formats.js";
import { loadLocations } from "../../ui/locations.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useEffect, useId, useRef, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { countRows, hasUndatedCounts, sendLines } from "./batches.js";
import { LayoutCheck } from "./layout.js";
import { Items } from "./matching.js";
import { kindFields, NO_OPTIONS, queryOf, rareFields } from "./options.js";
import { useProgress } from "./progress.js";
import { Rows, Summary, Surprises } from "./rows.js";

/** @import { Values } from "../../ui/form.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Outcomes, Sheet } from "./batches.js" */
/** @import { Assigned, Layout } from "./layout.js" */
/** @import { Answer, OnAnswer } from "./matching.js" */
/** @typedef {Map<number, Answer>} Answers By row. */
/** @import { FileQuery } from "./options.js" */
/**
 * @typedef {object} Preview
 * @property {File} file
 * @property {File} [orders] The second file of purchase orders.
 * @property {Blob} byRow What people have answered for its rows.
 * @property {FileQuery} query
 * @property {Sheet} sheet
 * @property {Outcomes} outcomes
 * @property {boolean} needsTime Whether people must first say when the stock was counted.
 * @property {boolean} isDated Whether they have said that.
 * @property {boolean} [isDone]
 */

const t = texts("import");

const FILE_TYPES = ".csv,.tsv,.txt,.xlsx,.xls,.ods,.xml,.pdf";
const MAX_BYTES = 20_000_000;
const READING_TIMEOUT_MS = 300_000;

/** @param {{ file: File, orders?: File, byRow: Blob }} files @param {FileQuery} query */
async function readFile({ file, orders, byRow }, query) {
  // A browser refuses to read a file that was saved again after it was chosen.
  const parts = (orders ? [orders, file] : [file]).map((one) => one.arrayBuffer());
  const content = await Promise.all(parts).catch(() => Promise.reject(new Mistake(t("file_changed"))));
  return call("POST", "/spreadsheets", {
    query: { ...query, name: file.name, orders_bytes: orders?.size, answers_bytes: byRow.size },
    file: new Blob([byRow, ...content]),
    timeoutMs: READING_TIMEOUT_MS,
  });
}

/** An interrupted attempt may have created a location already. @param {unknown} error */
function ignoreExisting(error) {
  if (!(error instanceof Refused && error.code === "CONFLICT")) {
    throw error;
  }
}

/** A URL has no room for the answers of a long document. @param {Answers} answers */
function writeAnswers(answers) {
  /** @param {(answer: Answer) => unknown} read */
  const byRow = (read) => Object.fromEntries([...answers].map(([row, one]) => [row, read(one)]));
  const matches = byRow((one) => one.product?.sku ?? "");
  return new Blob([JSON.stringify({ matches, case_sizes: byRow((one) => one.case_size ?? undefined) })]);
}

/** All readings of a delivery have the same keys, so only the first one is booked. @param {unknown} error @returns {never} */
function explainRival(error) {
  throw error instanceof Refused && error.code === "IDEMPOTENCY_KEY_REUSED" ? new Mistake(t("just_booked")) : error;
}

/** Store what a supplier's items are. The store then needs these answers no more. @param {Sheet} sheet @param {Answers} answers */
async function remember(sheet, answers) {
  for (const { row, ...body } of may("set_supplier_match") ? sheet.new_matches : []) {
    await call("PUT", "/supplier-matches", { body });
    answers.delete(row);
  }
}

/**
 * A preview no longer holds when `undos` changes. With `only`, the page asks for that kind of file.
 * @param {{ undos?: number, only?: "delivery", location?: string, onImported?: () => void }} props
 */
export function FileImport({ undos, only, location = "", onImported }) {
  const id = useId();
  const form = useForm({ ...NO_OPTIONS, kind: only ?? "", location });
  const progress = useProgress();
  const [file, setFile] = useState(/** @type {File | undefined} */ (undefined));
  const [second, setSecond] = useState(/** @type {File | undefined} */ (undefined));
  const [layout, setLayout] = useState(/** @type {Layout | null} */ (null));
  const [assigned, setAssigned] = useState(/** @type {Assigned} */ ({}));
  const [accepted, setAccepted] = useState({ choices: "", isConfirmed: false });
  const [result, setResult] = useState(/** @type {{ inputs: string, preview: Preview } | null} */ (null));
  const [answers, setAnswers] = useState(0);
  const ofRows = useRef(/** @type {Answers} */ (new Map())).current;
  const top = useRef(/** @type {HTMLFieldSetElement | null} */ (null));
  const inputs = JSON.stringify([form.values, assigned, undos]);
  const isAccepted = accepted.choices === JSON.stringify([form.values.kind, assigned]);
  const orders = form.values.kind === "purchases" ? second : undefined;
  const preview =
    result?.inputs === inputs && result.preview.file === file && result.preview.orders === orders
      ? result.preview
      : null;
  // An answer fills in the form, so it is sent as if people had entered it there.
  useEffect(() => {
    if (answers > 0) {
      top.current?.querySelector("form")?.dispatchEvent(new Event("submit", { cancelable: true }));
    }
  }, [answers]);

  /** @param {File} chosen @param {FileQuery} query */
  async function look(chosen, query, isDated = false) {
    const files = { file: chosen, orders, byRow: writeAnswers(ofRows) };
    await progress.run("comparing", async (onProgress) => {
      const sheet = await readFile(files, query).catch(explainRefusal);
      if (sheet?.columns.some((one) => one.needs_decision) && accepted.isConfirmed) {
        setLayout(sheet); // a correction has left another column unread
      } else if (sheet) {
        setLayout(null);
        await remember(sheet, ofRows);
        const outcomes = await sendLines(sheet, { onProgress });
        const needsTime = !isDated && outcomes.seen.length > 0 && hasUndatedCounts(sheet);
        setResult({ inputs, preview: { ...files, query, sheet, outcomes, needsTime, isDated } });
      }
    });
  }

  /** Show the store's question about a file, or throw why it can't be read. @param {any} error */
  function explainRefusal(error) {
    const { columns, reason, kind } = error.problem ?? {};
    setLayout(columns ? { ...error.problem, refusal: reason === "unconfirmed" ? "" : error.message } : null);
    if (reason === "supplier_missing") {
      form.set({ kind }); // which shows the field that is missing
    }
    if (columns) {
      return null;
    }
    if (error.code === "CONTENDED") {
      throw new Mistake(t("busy"));
    }
    // The store has explained it in the page's language.
    throw error instanceof Refused && error.code === "SPREADSHEET_UNREADABLE" ? new Mistake(error.message) : error;
  }

  /** @param {string | null} kind @param {Assigned} columns @param {string} [goods] */
  function onAnswer(kind, columns, goods) {
    form.set({ ...(kind && { kind }), ...(goods && { goods }) });
    setAssigned(columns);
    setAnswers(answers + 1);
  }

  /** Go on to the preview without a further check of the layout. @param {string | null} kind @param {boolean} isConfirmed */
  function accept(kind, isConfirmed) {
    setAccepted({ choices: JSON.stringify([kind, assigned]), isConfirmed });
    onAnswer(kind, assigned);
  }

  /** The costs get a reference of their own, so that they and the delivery are undone separately. */
  function seeCosts() {
    form.set({ reference: "", goods: "" });
    accept("costs", false);
  }

  /** @param {Preview} shown @param {number} row @param {Answer | undefined} answer */
  function answerRow(shown, row, answer) {
    answer ? ofRows.set(row, answer) : ofRows.delete(row);
    return look(shown.file, shown.query, shown.isDated);
  }

  /** @param {Sheet} sheet */
  function changeLayout(sheet) {
    setResult(null);
    setLayout(sheet);
  }

  /** @param {Values} values */
  function onSubmit(values) {
    setResult(null);
    if (!file || file.size + (orders?.size ?? 0) > MAX_BYTES) {
      throw new Mistake(t(file ? "too_large" : "no_file"));
    }
    return look(file, { ...queryOf(values, assigned), confirmation: isAccepted ? undefined : "ask" });
  }

  /** @param {Preview} shown */
  async function start(shown) {
    // A colleague may have booked these goods since the preview: the store then refuses the file, or asks.
    const readAgain = () => readFile(shown, shown.query).catch(explainRefusal);
    if (shown.sheet.kind === "delivery" && !(await progress.run("comparing", readAgain))) {
      return setResult(null);
    }
    const outcomes = await progress
      .run("importing", async (onProgress) => {
        if (isAccepted && accepted.isConfirmed && may("batch_products")) {
          await readFile(shown, { ...shown.query, confirmation: "given" });
        }
        return sendLines(shown.sheet, { preview: shown.outcomes, onProgress }).catch(explainRival);
      })
      .finally(onImported);
    setResult({ inputs, preview: { ...shown, outcomes, isDone: true } });
  }

  /** @param {Preview} shown */
  async function createLocations(shown) {
    const { new_locations } = shown.sheet;
    const text = t("locations_text", { names: new_locations.map((one) => one.name).join(", ") });
    if (await confirm({ title: t("create_locations"), text, action: t("create_locations_now") })) {
      for (const body of new_locations) {
        await call("POST", "/locations", { body }).catch(ignoreExisting);
      }
      await loadLocations();
      await look(shown.file, shown.query);
    }
  }

  /** A browser reports no change when the same file is chosen again, as after a correction. @param {Event} event */
  function forget(event) {
    /** @type {HTMLInputElement} */ (event.target).value = "";
    setFile(undefined);
  }

  /** @param {Event} event */
  function choose(event) {
    setFile(/** @type {HTMLInputElement} */ (event.target).files?.[0]);
    setLayout(null);
    setAssigned({});
    ofRows.clear();
    form.set({ goods: "" });
    setAccepted({ choices: "", isConfirmed: false });
    if (answers > 0) {
      form.set({ kind: only ?? "" }); // an answer holds for one file
      setAnswers(0);
    }
  }

  return [
    h(
      "fieldset",
      { ref: top, class: "card stack", disabled: progress.isRunning, "aria-label": t("import") },
      h("h2", null, t("import")),
      !only && h("p", { class: "soft" }, t("intro")),
      h(
        Form,
        { form, submit: t("look"), onSubmit },
        h(
          "div",
          { class: "field" },
          h("label", { for: id }, t("file")),
          h("input", {
            id,
            type: "file",
            accept: FILE_TYPES,
            "aria-describedby": `${id}-hint`,
            onClick: forget,
            onChange: choose,
          }),
          h("span", { id: `${id}-hint`, class: "hint" }, t("file_hint")),
        ),
        kindFields(form.values.kind, form.values.kind === only),
        form.values.kind === "purchases" && h(OrdersFile, { onChoose: setSecond }),
        rareFields(),
      ),
    ),
    !preview && progress.bar,
    layout &&
      h(LayoutCheck, {
        layout,
        assigned,
        isBusy: progress.isRunning,
        onAssign: setAssigned,
        onAnswer,
        onConfirm: () => accept(layout.kind, true),
      }),
    preview &&
      h(Result, {
        preview,
        bar: progress.bar,
        onStart: () => start(preview),
        onLayout: () => changeLayout(preview.sheet),
        onCosts: seeCosts,
        onRow: (row, answer) => answerRow(preview, row, answer),
        onLocations: () => createLocations(preview),
        onDated: (counted_at) => look(preview.file, { ...preview.query, counted_at }, true),
      }),
  ];
}

/** @param {{ onChoose: (file: File | undefined) => void }} props */
function OrdersFile({ onChoose }) {
  const id = useId();
  useEffect(() => () => onChoose(undefined), [onChoose]);
  return h(
    "div",
    { class: "field" },
    h("label", { for: id }, t("orders_file")),
    h("input", {
      id,
      type: "file",
      accept: FILE_TYPES,
      "aria-describedby": `${id}-hint`,
      onChange: (/** @type {Event} */ event) => onChoose(/** @type {HTMLInputElement} */ (event.target).files?.[0]),
    }),
    h("span", { id: `${id}-hint`, class: "hint" }, t("orders_file_hint")),
  );
}

/** @param {{ preview: Preview, bar: ComponentChildren, onStart: () => Promise<void>, onLayout: () => void, onCosts: () => void, onRow: OnAnswer, onLocations: () => Promise<void>, onDated: (time: string | null) => Promise<void> }} props */
function Result({ preview, bar, onStart, onLayout, onCosts, onRow, onLocations, onDated }) {
  const { file, query, sheet, outcomes, needsTime, isDone = false } = preview;
  const title = useRef(/** @type {HTMLHeadingElement | null} */ (null));
  useEffect(() => {
    title.current?.focus({ preventScroll: true });
    title.current?.parentElement?.scrollIntoView();
  }, [isDone, needsTime]);
  const { created, changed, before, refused } = countRows(sheet, outcomes);
  const isPartOfDelivery = sheet.kind === "delivery" && sheet.wrong.length > 0;
  const hasSupplier = Boolean(query.supplier) || sheet.columns.some((one) => one.field === "supplier");
  const hasWork = created + changed + before > 0;

  async function saveCorrections() {
    const { corrections } = await readFile(preview, { ...query, corrections: true });
    const href = URL.createObjectURL(new Blob([corrections ?? ""], { type: "text/csv" }));
    Object.assign(document.createElement("a"), { href, download: `${t("rows_wrong")}.csv` }).click();
    URL.revokeObjectURL(href);
  }

  return h(
    "section",
    { class: "card stack" },
    h("h2", { ref: title, tabIndex: -1, class: "lead" }, t(isDone ? "outcome" : "result")),
    isDone &&
      h(Notice, { kind: refused ? "warn" : "good" }, refused ? t("done_partly", { count: refused }) : t("done")),
    isPartOfDelivery && h(Notice, { kind: "warn" }, t("delivery_whole")),
    !isDone && !hasWork && !isPartOfDelivery && h(Notice, null, t("nothing_to_do")),
    !isDone && h(Surprises, { sheet }),
    h(Summary, { sheet, outcomes }),
    h(Items, { sheet, hasSupplier, onAnswer: isDone ? undefined : onRow }),
    needsTime && h(CountTime, { file, onDated }),
    bar,
    h(
      "div",
      { class: "buttons" },
      hasWork && !isDone && !isPartOfDelivery && !needsTime && h(Action, { run: onStart }, t("start")),
      !isDone &&
        sheet.new_locations.length > 0 &&
        may("create_location") &&
        h(Action, { class: "quiet", run: onLocations }, t("create_locations")),
      !isDone && h(Action, { class: "quiet", run: onLayout }, t("change_layout")),
      isDone && sheet.has_new_costs && may("batch_products") && h(Action, { run: onCosts }, t("see_costs")),
      (refused > 0 || sheet.wrong.length > 0) && h(Action, { class: "quiet", run: saveCorrections }, t("corrections")),
    ),
    !needsTime && h(Rows, { sheet, outcomes, isDone, onAnswer: onRow }),
  );
}

/** Asks when the stock was counted, because the sales since then must stay. @param {{ file: File, onDated: (time: string | null) => unknown }} props */
function CountTime({ file, onDated }) {
  const form = useForm({ when: "" });
  /** @param {Values} values */
  const onSubmit = ({ when, time }) =>
    onDated(
      when === "saved" ? new Date(file.lastModified).toISOString() : when === "other" ? fromShopClock(time) : null,
    );
  const options = [
    ["saved", t("when_saved", { time: dateTime(file.lastModified) })],
    ["other", t("when_other")],
    ["now", t("when_now")],
  ];
  return h(
    "div",
    { class: "notice warn" },
    h(
      Form,
      { form, submit: t("continue"), onSubmit },
      h(Field, {
        name: "when",
        label: t("when_counted"),
        hint: t("when_hint"),
        kind: "radio",
        required: true,
        options,
      }),
      form.values.when === "other" &&
        h(Field, { name: "time", label: t("field_counted_at"), kind: "datetime-local", required: true }),
    ),
  );
}
