// The last backup, and the button that downloads a new one.

import { judgeBackup, judgeBackupDisk, judgeSchedule } from "../../shared/health.js";
import { downloadFile, Unanswered } from "../../ui/api.js";
import { Action, Notice, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Entry, entryList, Finding, Section } from "../section.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("state");

/** @param {{ health: Schema<"Health">, onDownload: () => unknown }} props */
export function Backup({ health, onDownload }) {
  return h(
    Section,
    { title: t("backup"), class: "state-card backup-card" },
    [judgeBackup(health), ...judgeBackupDisk(health), ...judgeSchedule(health)].map(({ kind, text, values }) =>
      h(Finding, { kind, isBanner: kind !== "good" }, t(text, values)),
    ),
    health.backup_file && h("p", { class: "details" }, t("backup_file", { file: health.backup_file })),
    may("download_backup") && h(Download, { onDownload }),
    h(
      "details",
      { class: "section" },
      h("summary", null, t("backup_advice")),
      h("p", { class: "soft" }, t("backup_text")),
    ),
  );
}

/** @param {{ onDownload: () => unknown }} props */
function Download({ onDownload }) {
  const [state, setState] = useState({ isBusy: false, failure: "" });
  async function run() {
    let failure = "";
    setState({ isBusy: true, failure });
    try {
      await downloadFile("/backup");
      notify(t("downloaded"));
      onDownload();
    } catch (error) {
      if (!(error instanceof Unanswered && error.code === "BACKUP_FAILED")) {
        throw error;
      }
      failure = error.message;
    } finally {
      setState({ isBusy: false, failure });
    }
  }
  return [
    entryList(h(Entry, { name: t("extra_copy"), note: t("download_text") }, h(Action, { run }, t("download")))),
    state.isBusy && h(Notice, null, t("downloading")),
    state.failure && h(Notice, { kind: "bad" }, t("download_failed"), " ", h("span", { lang: "en" }, state.failure)),
  ];
}
