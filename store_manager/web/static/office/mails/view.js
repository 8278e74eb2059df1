// The e-mail of the last days: what was sent, what waits, and what failed.

import { describeStatus, useRefresh } from "../../shared/mail.js";
import { call } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { dateTime } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("mails");

const PAGE_SIZE = 50;

export function View() {
  const [isOnlyFailed, setOnlyFailed] = useState(false);
  const sending = useLoad(() => call("GET", "/mail-sending"), []);
  const pages = usePages(
    async (cursor) => {
      const status = isOnlyFailed ? "FAILED" : undefined;
      const page = await call("GET", "/mails", { query: { status, cursor, limit: PAGE_SIZE } });
      return { rows: page.mails, next: page.next };
    },
    [isOnlyFailed],
  );
  // A reload would take away the further pages that somebody has asked for.
  useRefresh(pages.data && pages.data.length <= PAGE_SIZE ? pages.data : undefined, pages.reload);

  async function resume() {
    if (await confirm({ title: t("resume_question"), text: t("resume_text"), action: t("resume_now") })) {
      await call("POST", "/mail-sending/resumption");
      await sending.reload();
    }
  }

  /** @param {Schema<"Mail">} mail */
  function retryButton({ mail_id, status }) {
    const run = () => call("POST", "/mails/{mail_id}/retry", { path: { mail_id } }).then(pages.reload);
    return (
      status === "FAILED" && may("retry_mail") && h("div", null, h(Action, { class: "quiet", run }, t("send_again")))
    );
  }

  return [
    h(
      Heading,
      { title: t("title") },
      h(
        "button",
        { type: "button", class: "quiet", onClick: () => setOnlyFailed(!isOnlyFailed) },
        t(isOnlyFailed ? "show_all" : "show_failed"),
      ),
    ),
    sending.data?.paused &&
      h(
        Notice,
        { kind: "warn" },
        h("p", null, t("paused")),
        may("resume_mail") && h(Action, { run: resume }, t("resume")),
      ),
    pagedTable({
      label: t("title"),
      pages,
      keyOf: (mail) => mail.mail_id,
      empty: h(Empty, { title: t(isOnlyFailed ? "none_failed" : "none"), text: t("none_text") }),
      columns: [
        { title: t("mail"), cell: describeMail },
        { title: t("status"), cell: (mail) => [describeStatus(mail), retryButton(mail)] },
      ],
    }),
  ];
}

/** @param {Schema<"Mail">} mail */
const describeMail = ({ kind, document_id, subject, to, queued_at }) => [
  kind === "QUOTE"
    ? subject
    : h("a", { href: href(kind === "PURCHASE_ORDER" ? "purchases" : "sales", document_id) }, subject),
  h("div", { class: "soft small" }, `${to} · ${dateTime(queued_at)}`),
];
