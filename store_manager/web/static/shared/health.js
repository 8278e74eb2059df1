// Says in plain words what /health reports.

import { dateTime, number } from "../ui/formats.js";
import { hasText, texts } from "../ui/texts.js";

/** @import { Schema } from "../ui/api.js" */
/** @typedef {{ kind: "good" | "warn" | "bad", text: string, values?: Record<string, number | string> }} Finding `text` names a sentence. */

const HOUR_S = 3600;

/** A daily backup may take some time. */
const MAX_BACKUP_AGE_S = 26 * HOUR_S;

/** Return the text of each alarm. A newer server may know more of them than this page. @param {Schema<"Health">} health */
export const describeAlarms = ({ alarms = [] }) =>
  alarms.map(({ code, message }) => (hasText("alarms", code) ? texts("alarms")(code) : message));

/** @param {Schema<"Health">["alarms"] | undefined} alarms @param {string[]} codes */
const hasAlarm = (alarms, ...codes) => alarms?.some(({ code }) => codes.includes(code));

/** @param {Schema<"Health">} health @returns {Finding} */
export function judgeSelling({ reads, writes }) {
  if (writes === "all") {
    return { kind: "good", text: "selling_works" };
  }
  return { kind: "bad", text: reads === "all" ? "only_reading" : "selling_fails" };
}

/** @param {Schema<"Health">} health @returns {Finding} */
export function judgeNodes({ nodes }) {
  const count = nodes.filter((node) => node.clock_skew_s === null).length;
  if (count > 0) {
    return { kind: "bad", text: "nodes_down", values: { count, total: nodes.length } };
  }
  return { kind: "good", text: "nodes_up", values: { count: nodes.length } };
}

/** Say whether a machine may fail now. @param {NonNullable<Schema<"Health">["machines"]>} machines @returns {Finding} */
export function judgeMachines({ count, up, may_fail: mayFail, step, percent }) {
  if (mayFail) {
    return { kind: "good", text: "machines_safe" };
  }
  if (up < count || step === "ready") {
    return { kind: "bad", text: "machines_down" };
  }
  if (step === "copying") {
    return { kind: "warn", text: "machines_copying", values: { percent } };
  }
  return { kind: "warn", text: "machines_waiting" };
}

/** @param {Schema<"Health">} health @returns {Finding} */
export function judgeBackup({ backup_age_s: ageS, backup_downloaded_at: downloadedAt }) {
  if (ageS === null && downloadedAt) {
    return { kind: "warn", text: "only_download", values: { time: dateTime(downloadedAt) } };
  }
  if (ageS === null) {
    return { kind: "warn", text: "no_backup" };
  }
  if (ageS > MAX_BACKUP_AGE_S) {
    return { kind: "warn", text: "backup_old", values: { count: Math.floor(ageS / (24 * HOUR_S)) } };
  }
  const count = Math.floor(ageS / HOUR_S);
  return count ? { kind: "good", text: "backup_hours", values: { count } } : { kind: "good", text: "backup_new" };
}

/** @param {Schema<"Health">} health @returns {Finding[]} */
export const judgeSchedule = ({ backup_failure: failure, alarms }) =>
  failure && !hasAlarm(alarms, "BACKUP_FAILED", "BACKUP_DISK_MISSING") ? [{ kind: "bad", text: "backup_failed" }] : [];

/** Return nothing if the server watches no disk, or if an alarm says it. @param {Schema<"Health">} health @returns {Finding[]} */
export function judgeDisk({ disk_free_mb: freeMb, disk_nearly_full: isNearlyFull, alarms }) {
  if (freeMb === null || hasAlarm(alarms, "DISK_NEARLY_FULL")) {
    return [];
  }
  const values = { free: number(freeMb / 1000, 1) };
  return [
    isNearlyFull ? { kind: "bad", text: "disk_nearly_full", values } : { kind: "good", text: "disk_free", values },
  ];
}

/** @param {Schema<"Health">} health @returns {Finding[]} */
export const judgeBackupDisk = (health) => (health.backup_on_data_disk ? [{ kind: "warn", text: "same_disk" }] : []);

/** Return what is not well, apart from the alarms. @param {Schema<"Health">} health */
export const listFaults = (health) =>
  [judgeSelling, judgeDisk, judgeNodes, judgeBackup, judgeBackupDisk, judgeSchedule]
    .flatMap((judge) => judge(health))
    .filter(({ kind }) => kind !== "good");
