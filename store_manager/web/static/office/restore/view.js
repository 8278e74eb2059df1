// After a restore: which tills have uploaded their records, applying them, and what came back.

import { listErased } from "../../shared/erasures.js";
import { call, download, Refused } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { dateTime, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { table } from "../../ui/table.js";
import { hasText, texts } from "../../ui/texts.js";
import { Entry, entryList, Finding, Section } from "../section.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {{ report: Schema<"RestoreReport">, reload: () => Promise<void> }} Props */

const t = texts("restore");

const MAX_ROWS = 200;

const readReport = async () => ((await call("GET", "/restore")).restored_at ? call("GET", "/restore/report") : null);

export function View() {
  const load = useLoad(readReport, []);
  const { reload } = load;
  return [
    h(Heading, { title: t("title") }, h(Action, { run: reload, class: "quiet" }, t("check"))),
    loaded(load, (report) =>
      report
        ? [
            h(Applying, { report, reload }),
            report.tills.length > 0 && h(Tills, { report, reload }),
            h(Losses, { report, reload }),
            report.records.length > 0 && h(Records, { report, reload }),
          ]
        : h(Empty, { title: t("never"), text: t("never_text") }),
    ),
  ];
}

/** @param {Schema<"ReceiptNumbers">[]} ranges */
const listNumbers = (ranges) =>
  ranges.map(({ first, last }) => (first === last ? first : `${first}–${last}`)).join(", ");

/** @param {Props} props */
function Tills({ report, reload }) {
  /** @param {Schema<"RestoredTill">} till */
  async function waive({ till, name }) {
    if (await confirm({ title: t("waive_question", { name }), text: t("waive_text"), action: t("waive") })) {
      await call("POST", "/restore/waivers", { body: { till } });
      await reload();
    }
  }
  const entries = report.tills.map((till) => {
    const state = till.uploaded_at
      ? t("uploaded", { time: dateTime(till.uploaded_at) })
      : t(till.is_awaited ? "awaited" : till.waived_at ? "waived" : "unknown_till");
    const receipts = t(till.last_receipt ? "last_receipt" : "no_receipt", { number: till.last_receipt });
    return h(
      Entry,
      { name: till.name, note: [state, till.uploaded_by && ` (${till.uploaded_by})`, h("div", null, receipts)] },
      till.is_awaited && h(Action, { run: () => waive(till), class: "quiet" }, t("waive")),
    );
  });
  const warnings = report.tills.flatMap(({ name, missing_receipts: missing, reused_receipts: reused }) => [
    missing.length > 0 && h(Finding, { kind: "bad" }, t("missing", { name, numbers: listNumbers(missing) })),
    reused.length > 0 && h(Finding, { kind: "warn" }, t("reused", { name, numbers: listNumbers(reused) })),
  ]);
  return h(Section, { title: t("tills") }, entryList(entries), warnings);
}

/** Erase the customers again who were erased in this browser. A till that was closed since has not heard of it. */
async function eraseAgain() {
  for (const user_id of listErased()) {
    await call("DELETE", "/users/{user_id}", { path: { user_id } }).catch((error) =>
      error instanceof Refused && error.status === 404 ? undefined : Promise.reject(error),
    );
  }
}

/** @param {Props} props */
function Applying({ report, reload }) {
  const [left, setLeft] = useState(0);
  async function apply() {
    try {
      for (let waiting = report.waiting; waiting > 0;) {
        setLeft(waiting);
        ({ waiting } = await call("POST", "/restore/applications", { timeoutMs: 60_000 }));
      }
      await eraseAgain();
    } finally {
      await reload();
      setLeft(0);
    }
  }
  const isAwaited = report.tills.some((till) => till.is_awaited);
  const { waiting, booked, present, failed } = report;
  const names = report.tills
    .filter((till) => !till.uploaded_at || till.missing_receipts.length > 0)
    .map((till) => till.name)
    .join(", ");
  return h(
    Section,
    {
      title: t("applying"),
      note: t("restored", { time: dateTime(report.restored_at) }),
      buttons: waiting > 0 && !isAwaited && h(Action, { run: apply }, t("apply")),
    },
    names && h(Finding, { kind: "warn" }, t("incomplete", { names }), " ", isAwaited && t("wait_for_tills")),
    waiting > 0
      ? h(Finding, { kind: "warn" }, t("waiting", { count: left || waiting }))
      : !isAwaited && h(Finding, { kind: failed || names ? "warn" : "good" }, t("done")),
    booked + present + failed > 0 && h("p", null, t("counts", { booked, present, failed })),
  );
}

/** What no till brings back. @param {Props} props */
function Losses({ report: { backup_at } }) {
  const items = ["products", "stock", "invoices", "others"].map((name) => h("li", null, t(`lost_${name}`)));
  const since = backup_at ? t("lost_since", { time: dateTime(backup_at) }) : t("lost_since_backup");
  return h(Section, { title: t("lost"), note: since }, h("ul", { class: "bullets" }, items));
}

/** @param {Schema<"TillRecord">} record */
const needsAttention = ({ outcome, remarks }) => remarks.length > 0 || !["BOOKED", "WAITING"].includes(outcome);

/** @param {Props} props */
function Records({ report: { records, tills } }) {
  const rows = [...records.filter(needsAttention), ...records.filter((one) => !needsAttention(one))];
  /** @param {Schema<"TillRecord">} record */
  const nameTill = ({ till }) => tills.find((one) => one.till === till)?.name ?? till;
  const save = () => download("/restore/report", {}, "restore.csv");
  return h(
    Section,
    { title: t("records"), buttons: h(Action, { run: save, class: "quiet" }, t("download")) },
    table({
      label: t("records_table"),
      rows: rows.slice(0, MAX_ROWS),
      columns: [
        { title: t("time"), cell: ({ at }) => at && dateTime(at), isWide: true },
        {
          title: t("booking"),
          cell: ({ kind, reference, outcome }) =>
            kind === "CUSTOMER"
              ? h(outcome === "BOOKED" ? "a" : "span", { href: href("customers", reference ?? "") }, t(kind))
              : [kind && hasText("restore", kind) ? t(kind) : kind, " ", reference],
        },
        { title: t("receipt"), cell: (one) => [nameTill(one), " ", one.receipt_number], isWide: true },
        { title: t("amount"), cell: ({ amount }) => amount && money(amount), isNumber: true },
        {
          title: t("outcome"),
          cell: ({ outcome, remarks, reason }) => [
            [outcome, ...remarks].map((name) => t(name)).join(" "),
            reason && h("span", { lang: "en" }, " ", reason),
          ],
        },
      ],
    }),
    rows.length > MAX_ROWS && h("p", { class: "soft" }, t("more", { count: MAX_ROWS })),
  );
}
