// The state of the database's computers, the disk and the backup, for a shop's owner.

import { describeAlarms, judgeDisk, judgeMachines, judgeNodes, judgeSelling } from "../../shared/health.js";
import { call, Unanswered } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { TECHNICAL_PAGES } from "../../ui/pages.js";
import { h } from "../../ui/preact.js";
import { pageUrl } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Entry, entryList, Finding, iconButton, Section } from "../section.js";
import { Backup } from "./backup.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("state");

/** Return the state, or null if the server or the whole database does not answer. */
async function readHealth() {
  try {
    return await call("GET", "/health");
  } catch (error) {
    if (error instanceof Unanswered) {
      return null;
    }
    throw error;
  }
}

/** @param {import("../../shared/health.js").Finding} finding @param {string} [word] The state in short. */
const show = ({ kind, text, values }, word) =>
  h(Finding, { kind }, word && h("strong", { class: "state-word" }, word), t(text, values));

export function View() {
  const health = useLoad(readHealth, []);
  return [
    h(Heading, { title: t("title") }, iconButton("again", t("check"), health.reload)),
    loaded(health, (found) =>
      found ? describe(found, health.reload) : h("div", { class: "card" }, show({ kind: "bad", text: "unreachable" })),
    ),
    technicalDetails(health.data),
  ];
}

/** @param {Schema<"Health"> | null | undefined} health */
function technicalDetails(health) {
  const facts = health && [
    h(Entry, { name: t("server"), note: t("version", { version: health.version, build: health.build }) }),
    h(Entry, { name: t("nodes"), note: health.nodes.map((node) => node.address).join(", ") }),
  ];
  const pages = TECHNICAL_PAGES.filter(([, operation]) => may(operation)).map(([name]) =>
    h(Entry, { name: h("a", { href: pageUrl(`/${name}`) }, texts("ui")(`page_${name}`)), note: t(`about_${name}`) }),
  );
  return h(
    "details",
    { class: "card section technical-details" },
    h("summary", null, t("technical")),
    entryList([facts, pages]),
  );
}

/** @param {boolean} isUp */
const mark = (isUp) => h("span", { class: `mark ${isUp ? "good" : "bad"}` }, t(isUp ? "up" : "down"));

/** A shop that has invited machines shows those, and any other its nodes. @param {Schema<"Health">} health */
function describeMachines(health) {
  const { machines, nodes } = health;
  if (!machines?.members.length) {
    const entries = nodes.map(({ address, clock_skew_s: skew }) => h(Entry, { name: address }, mark(skew !== null)));
    const count = nodes.filter((node) => node.clock_skew_s !== null).length;
    return [show(judgeNodes(health), t("online", { count })), nodes.length > 1 && entryList(entries)];
  }
  const entries = machines.members.map(({ number, name, address, up }) =>
    h(Entry, { name: t("machine", { number }), note: `${name} · ${address}` }, mark(up)),
  );
  return [show(judgeMachines(machines), t("online", { count: machines.up })), entryList(entries)];
}

/** @param {Schema<"Health">} health @param {() => unknown} reload */
function describe(health, reload) {
  const reasons = health.reasons.map((reason) => h("li", null, reason));
  const selling = judgeSelling(health);
  return [
    h(
      "div",
      { class: "side-by-side" },
      h(
        Section,
        { title: t("server"), class: "state-card" },
        describeAlarms(health).map((text) => h(Finding, { kind: "bad" }, text)),
        show(selling, t(selling.kind === "good" ? "running" : "disrupted")),
        judgeDisk(health).map((finding) => show(finding)),
      ),
      h(Section, { title: t("nodes"), class: "state-card" }, describeMachines(health)),
    ),
    h(Backup, { health, onDownload: reload }),
    reasons.length > 0 &&
      h(
        Section,
        { title: t("reasons"), note: t("reasons_text") },
        h("ul", { lang: "en", class: "bullets details" }, reasons),
      ),
  ];
}
