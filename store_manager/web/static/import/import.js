// The page /import: shows what a file would change, brings it in, and takes it back. Everything goes through the public
// API. The pieces of a file have keys that follow from the file, so it may be sent again after any interruption.

import { html } from "../ring/elements.js";
import { has, list, number, say } from "../ring/texts.js";
import { call, get, Refused, Unanswered } from "../shop/calling.js";
import { readTable } from "../shop/tables.js";
import { assignedColumns, forgetColumns, nameColumn, showColumns } from "./columns.js";

const PIECE = 100;
const MAX_BYTES = 2_000_000;
const SHOWN = 200; // rows of each table
const MAX_VALUE = 60; // characters
const PAUSE_MS = 2000;
const MARKS = { created: "good", changed: "good", unchanged: "", skipped: "", refused: "bad", wrong: "bad" };
const EXPLAINED = { 401: "sign_in_first", 403: "not_allowed" };

const find = (id) => document.getElementById(id);
const pause = () => new Promise((resolve) => setTimeout(resolve, PAUSE_MS));

let sheet = null;
let upload = null; // sends the previewed file again, with more parameters

/** Do what somebody asked for; nothing else can be begun meanwhile, and a failure is told. */
async function attempt(act) {
  const buttons = [...document.querySelectorAll("button")];
  const before = buttons.map((one) => one.disabled);
  buttons.forEach((one) => (one.disabled = true));
  find("failure").hidden = true;
  try {
    await act();
  } catch (error) {
    if (!(error instanceof Refused || error instanceof Unanswered)) {
      throw error;
    }
    const known = error instanceof Unanswered ? "unanswered" : EXPLAINED[error.status];
    fail(known ? say(known) : error.message, error.status === 401);
  } finally {
    buttons.forEach((one, place) => (one.disabled = before[place]));
    find("working").hidden = true;
  }
}

function fail(sentence, isStranger = false) {
  find("failure-text").textContent = sentence;
  find("stranger").hidden = !isStranger;
  find("failure").hidden = false;
}

/** Say how far something is; without `all`, that it has begun. */
function work(name, done, all) {
  find("working").hidden = false;
  find("working-text").textContent = say(name, { done: number(done ?? 0), all: number(all ?? 0) });
  const bar = find("progress");
  if (all) {
    bar.max = all;
    bar.value = done;
  } else {
    bar.removeAttribute("value");
  }
}

/** Call until there is an answer. It may be one of a batch: then until each line has an outcome. */
async function insist(act) {
  for (;;) {
    try {
      const answer = await act();
      if (!answer.lines?.some((line) => line.outcome === "unknown" || line.taken_back === "unknown")) {
        return answer;
      }
    } catch (error) {
      if (!(error instanceof Unanswered)) {
        throw error;
      }
    }
    find("working-text").textContent = say("waiting");
    await pause();
  }
}

/** Send the lines of the file in pieces; return each line with what became of it. */
async function send(isPreview) {
  const done = [];
  for (let start = 0; start < sheet.lines.length; start += PIECE) {
    const piece = start / PIECE;
    const lines = sheet.lines.slice(start, start + PIECE);
    work(isPreview ? "comparing" : "importing", start, sheet.lines.length);
    if (isPreview && sheet.begun.includes(piece)) {
      continue;
    }
    const options = {
      query: isPreview ? { preview: true } : {},
      body: { reference: sheet.reference, lines: lines.map((line) => line.values) },
      key: isPreview ? undefined : `${sheet.key}-${piece}`,
      patienceMs: 30000,
    };
    const answer = await insist(() => call("POST", `/batches/${sheet.batch}`, options));
    done.push(...answer.lines.map((line, place) => ({ ...line, ...lines[place] })));
  }
  return done;
}

async function look() {
  const file = find("file").files[0];
  find("result").hidden = true;
  if (file.size > MAX_BYTES) {
    fail(say("too_large"));
    return;
  }
  work("reading");
  const query = { name: file.name, language: document.documentElement.lang };
  for (const name of ["reference", "decimal", "encoding", "sheet"]) {
    query[name] = find(name).value.trim();
  }
  query.kind = document.querySelector("[name=kind]:checked").value;
  query.columns = assignedColumns();
  query.replace_stock = find("replace_stock").checked;
  query.negative_as_zero = find("negative_as_zero").checked;
  query.counted_at = find("counted_at").value && new Date(find("counted_at").value).toISOString();
  upload = (more) => call("POST", "/spreadsheets", { query: { ...query, ...more }, file, patienceMs: 60000 });
  sheet = await upload().catch((error) => {
    if (error.problem?.columns) {
      showColumns(error.problem.columns, error.problem.reason !== "unclear_kind");
    }
    throw error;
  });
  showColumns(sheet.columns, false);
  const rows = await send(true);
  show(rows);
  const isPartOfDelivery = sheet.kind === "delivery" && sheet.wrong.length > 0;
  find("outcome").hidden = !isPartOfDelivery;
  find("outcome").className = "notice warn";
  find("outcome").textContent = isPartOfDelivery ? say("delivery_whole") : "";
  const hasWork = rows.some((row) => ["created", "changed"].includes(row.outcome)) || sheet.begun.length > 0;
  find("start").hidden = isPartOfDelivery || !hasWork;
  find("take-back").hidden = !sheet.can_undo;
  find("result").hidden = false;
  find("result-title").focus();
}

const countWrongRows = () => new Set(sheet.wrong.filter((one) => one.refuses_row).map((one) => one.cell.replace(/^\D+/, ""))).size;

/** Show what becomes of the rows, the wrong ones first. */
function show(rows) {
  const counts = { created: 0, changed: 0, unchanged: 0, skipped: sheet.skipped.length, refused: 0, wrong: countWrongRows() };
  for (const row of rows) {
    counts[row.outcome] += 1;
  }
  const sums = Object.entries(counts).filter(([, count]) => count);
  find("sums").replaceChildren(
    ...sums.map(([name, count]) => html("span", { class: `mark ${MARKS[name]}` }, say(`sum_${name}`, { count: number(count) }))),
  );
  const before = Math.min(sheet.begun.length * PIECE, sheet.lines.length);
  const unread = sheet.columns.filter((one) => !one.field).map(nameColumn);
  const read = sheet.columns.filter((one) => one.field).map((one) => `${nameColumn(one)} → ${say(`field_${one.read_as}`)}`);
  const remarks = [
    [say(`kind_${sheet.kind}`), sheet.program].filter(Boolean).join(" · "),
    say("read", { columns: read.join(", ") }),
    ...sheet.notes,
    before && rows.length < sheet.lines.length ? say("before", { count: number(before) }) : "",
    unread.length ? say("unread", { columns: list(unread) }) : "",
  ];
  find("remarks").replaceChildren(...remarks.filter(Boolean).map((remark) => html("p", {}, remark)));
  const wrong = [
    ...sheet.wrong.map((one) => [one.cell, one.refuses_row ? one.message : say("without_cell", { message: one.message })]),
    ...rows.filter((row) => row.problem).map((row) => [placeOf(row), `${nameOf(row)}: ${explain(row.problem)}`]),
  ];
  find("corrections").hidden = wrong.length === 0;
  const changed = rows.filter((row) => ["created", "changed"].includes(row.outcome));
  find("tables").replaceChildren(
    table("rows_wrong", ["place", "what"], wrong),
    table("rows_skipped", ["about", "what"], sheet.skipped.map((one) => [number(one.row), one.message])),
    table("rows_changed", ["about", "what"], changed.map((row) => [number(row.row), describe(row)])),
  );
}

function table(title, names, rows) {
  if (!rows.length) {
    return "";
  }
  const shown = rows.slice(0, SHOWN);
  const more = rows.length - shown.length;
  return html(
    "div",
    { class: "scroll", tabindex: "0", role: "region", "aria-label": say(title) },
    html(
      "table",
      {},
      html("caption", {}, say(title)),
      html("thead", {}, html("tr", {}, names.map((name) => html("th", { scope: "col" }, say(name))))),
      html("tbody", {}, shown.map(([place, what]) => html("tr", {}, html("th", { scope: "row" }, place), html("td", {}, what)))),
    ),
    more ? html("p", { class: "soft" }, say("further", { count: number(more) })) : "",
  );
}

const nameOf = ({ values }) => values.sku ?? values.barcode ?? values.email ?? values.phone ?? values.number;

function describe(row) {
  if (row.from === null) {
    const stock = "quantity" in row.to && `${number(row.to.quantity)} ${say("quantity")}`;
    const values = [row.to.name, row.to.price, row.to.category, row.to.phone, row.values.sold_at, stock].filter(Boolean);
    return `${nameOf(row)} · ${say("new_row", { values: values.join(", ") })}`;
  }
  const changes = Object.keys(row.to).map((field) => {
    const [before, after] = [row.from[field], row.to[field]].map(brief);
    return say("change", { field: columnOf(field)?.header ?? (has(field) ? say(field) : field), before, after });
  });
  return `${nameOf(row)} · ${changes.join(", ")}`;
}

function brief(value) {
  const text = value instanceof Object ? Object.values(value).join(" / ") : String(value ?? say("nothing_there"));
  return text.length > MAX_VALUE ? `${text.slice(0, MAX_VALUE)}…` : text;
}

const columnOf = (field) => sheet.columns.find((one) => one.field === field);

function placeOf(row) {
  return `${columnOf(row.problem.errors?.[0]?.param)?.letter ?? ""}${row.row}`;
}

function explain(problem) {
  return has(`problem_${problem.code}`) ? say(`problem_${problem.code}`) : problem.detail;
}

const warn = (event) => event.preventDefault();

/** A role that may not change products assigns columns for this import only. */
async function rememberColumns() {
  if (assignedColumns()) {
    await insist(() => upload({ remember: true })).catch((error) => {
      if (error.status !== 403) {
        throw error;
      }
    });
  }
}

async function saveCorrections() {
  const { corrections } = await upload({ corrections: true });
  const href = URL.createObjectURL(new Blob([corrections], { type: "text/csv" }));
  html("a", { href, download: `${say("rows_wrong")}.csv` }).click();
  URL.revokeObjectURL(href);
}

async function bringIn() {
  addEventListener("beforeunload", warn);
  try {
    await rememberColumns();
    const rows = await send(false);
    show(rows);
    const refused = rows.filter((row) => row.outcome === "refused").length + countWrongRows();
    conclude(refused ? say("done_partly", { count: number(refused) }) : say("done"), refused);
    find("take-back").hidden = false;
  } finally {
    removeEventListener("beforeunload", warn);
  }
}

/** Say how it ended, where the focus is put. */
function conclude(sentence, isPartly) {
  find("outcome").className = `notice ${isPartly ? "warn" : "good"}`;
  find("outcome").textContent = sentence;
  find("outcome").hidden = false;
  find("start").hidden = true;
  find("result-title").focus();
}

async function findBatches(reference) {
  const found = [];
  let cursor;
  do {
    const page = await insist(() => get("/batches", { reference, cursor, limit: PIECE }));
    found.push(...page.batches);
    cursor = page.next;
  } while (cursor);
  return found;
}

async function takeBack() {
  if (!confirm(say("take_back_sure", { reference: sheet.reference }))) {
    return;
  }
  const batches = await findBatches(sheet.reference);
  const counts = { changed: 0, refused: 0 };
  for (const [done, batch] of batches.entries()) {
    work("taking_back", done, batches.length);
    const answer = await insist(() => call("DELETE", `/batches/${batch.batch_id}`, { patienceMs: 30000 }));
    for (const line of answer.lines) {
      counts[line.taken_back] += 1;
    }
  }
  const sentences = [say("taken_back", { count: number(counts.changed) })];
  if (counts.refused) {
    sentences.push(say("not_taken_back", { count: number(counts.refused) }));
  }
  find("tables").replaceChildren();
  find("sums").replaceChildren();
  find("remarks").textContent = "";
  conclude(sentences.join(" "), counts.refused);
  find("take-back").hidden = true;
}

/** Save a list of the API as a file. */
async function save(button) {
  const table = await readTable(button.dataset.export);
  const link = html("a", { href: URL.createObjectURL(table), download: `${button.textContent}.csv` });
  link.click();
  URL.revokeObjectURL(link.href);
}

find("form").addEventListener("submit", (event) => {
  event.preventDefault();
  attempt(look);
});
find("file").addEventListener("change", forgetColumns);
find("form").addEventListener("input", () => (find("result").hidden = true)); // the preview no longer holds
find("corrections").addEventListener("click", () => attempt(saveCorrections));
find("start").addEventListener("click", () => attempt(bringIn));
find("take-back").addEventListener("click", () => attempt(takeBack));
for (const button of document.querySelectorAll("[data-export]")) {
  button.addEventListener("click", () => attempt(() => save(button)));
}
