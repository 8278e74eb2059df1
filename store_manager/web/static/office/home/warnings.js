// What is wrong with the system or with signing in.

import { describeAlarms, listFaults } from "../../shared/health.js";
import { call } from "../../ui/api.js";
import { h } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { may, session } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

/** @import { Operation } from "../../ui/schema.js" */
/** @typedef {{ text: string, link: string, address: string, isUrgent?: boolean, isAboutSystem?: boolean }} Warning An urgent one stands above the tasks. */

const t = texts("home");
const state = texts("state");
const restore = texts("restore");

/** What may need attention, each with the operation that finds it. @type {[Operation, () => Promise<Warning[]>][]} */
const CHECKS = [
  [
    "report_restore",
    async () => {
      const report = (await call("GET", "/restore")).restored_at && (await call("GET", "/restore/report"));
      const isOpen = report && (report.waiting > 0 || report.tills.some((till) => till.is_awaited));
      return isOpen
        ? [{ text: restore("task"), link: restore("title"), address: href("restore"), isUrgent: true }]
        : [];
    },
  ],
  [
    "list_staff",
    async () => {
      if (!session()?.name) {
        return [warning("open", pageUrl("/sign-in"))];
      }
      const { staff } = await call("GET", "/staff");
      const me = staff.find((one) => one.staff_id === session()?.staff_id);
      return [
        ...staff.filter((one) => one.is_locked).map(({ name }) => warning("locked", href("staff"), { name })),
        ...(me?.role === "owner" && !me.has_recovery_code ? [warning("no_code", href("staff"))] : []),
        ...(staff.some((one) => one.has_pin) ? [] : [warning("no_staff", href("staff"))]),
      ];
    },
  ],
  [
    "get_health",
    async () => {
      const health = await call("GET", "/health");
      const findings = listFaults(health).map(({ kind, text, values }) => ({
        ...systemWarning(state(text, values)),
        isUrgent: kind === "bad",
      }));
      return [...describeAlarms(health).map((text) => ({ ...systemWarning(text), isUrgent: true })), ...findings];
    },
  ],
];

/** @param {string} name @param {string} address @param {Record<string, string>} [values] @returns {Warning} */
const warning = (name, address, values) => ({ text: t(name, values), link: t(`${name}_link`), address });

/** @param {string} text @returns {Warning} */
const systemWarning = (text) => ({ text, link: state("title"), address: href("state"), isAboutSystem: true });

/** Return the warnings that the caller may see. A check that fails is a warning, too. */
export async function findWarnings() {
  const checked = await Promise.allSettled(CHECKS.filter(([operation]) => may(operation)).map(([, check]) => check()));
  const found = checked.flatMap((one) => (one.status === "fulfilled" ? one.value : []));
  return checked.some((one) => one.status === "rejected") ? [...found, systemWarning(t("unchecked"))] : found;
}

/** @param {Warning} warning */
export const sentenceOf = ({ text, link, address }) => [text, " ", h("a", { href: address }, link)];
