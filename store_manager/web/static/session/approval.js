// Lets a colleague approve one request that the role of the person at the device does not allow.

import { call, hooks } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { loaded, useLoad } from "../ui/loading.js";
import { Notice } from "../ui/notice.js";
import { h, useState } from "../ui/preact.js";
import { session } from "../ui/session.js";
import { hasText, texts } from "../ui/texts.js";
import { wishOf } from "./approval-wish.js";
import { findDevice } from "./entrance.js";
import { PinPrompt } from "./pins.js";

/** @typedef {{ request: string, method: string, path: string, summary: string[], answer: (headers: Record<string, string> | null) => void }} Waiting */

const t = texts("session");

export const approvalHooks = {
  /** Set by a till, which works at one location. @type {() => string[]} */
  locations: () => session()?.locations ?? [],
};

/** An approval holds only at the locations of the colleague who gives it. @param {{ locations?: string[] | null }} colleague */
function mayApproveHere({ locations }) {
  const here = approvalHooks.locations();
  return !locations?.length || here.length === 0 || here.some((code) => locations.includes(code));
}

/** The place of the dialog. Refused calls wait for it one after the other. */
export function Approvals() {
  const [queue, setQueue] = useState(/** @type {Waiting[]} */ ([]));
  hooks.approve = async ({ problem: { approval_request: request } }, { method, path, summary = [] }) =>
    request
      ? new Promise((answer) => setQueue((waiting) => [...waiting, { request, method, path, summary, answer }]))
      : null;
  const [first] = queue;
  /** @type {Waiting["answer"]} */
  function answer(headers) {
    setQueue((waiting) => waiting.filter((one) => one !== first));
    first.answer(headers);
  }
  return first ? h(ApprovalDialog, { ...first, key: first.request, answer }) : null;
}

/** @param {Waiting} props */
function ApprovalDialog({ request, method, path, summary, answer }) {
  const [operation] = request.split(":");
  const approvers = useLoad(async () => (await findDevice(operation))?.staff.filter(mayApproveHere) ?? [], []);
  const wish = wishOf(operation, { method, path });
  const action = t(hasText("session", wish) ? wish : "approve_other");
  /** @param {string} staffId @param {string} pin */
  async function onPin(staffId, pin) {
    const body = { request, staff_id: staffId, pin };
    answer({ Approval: (await call("POST", "/session/approvals", { body, quiet: true })).approval_id });
  }
  return h(
    Dialog,
    { title: t("approval"), onClose: () => answer(null) },
    h(
      "div",
      { class: "stack" },
      h("p", null, t("approval_text", { name: session()?.name, action })),
      summary.length > 0 &&
        h(
          Notice,
          null,
          summary.map((line) => h("p", null, line)),
        ),
      loaded(approvers, (staff) =>
        staff.length > 0
          ? h(PinPrompt, { staff, submit: t("approve"), onPin })
          : h(Notice, { kind: "warn" }, t("no_approver")),
      ),
      h(
        "div",
        { class: "buttons apart" },
        h("button", { type: "button", class: "quiet", onClick: () => answer(null) }, t("do_not_approve")),
      ),
    ),
  );
}
