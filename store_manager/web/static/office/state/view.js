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

/** @param {import("../../shared/health.js").Finding} finding */
const show = ({ kind, text, values }) => h(Finding, { kind }, t(text, values));

export function View() {
  const health = useLoad(readHealth, []);
  const pages = TECHNICAL_PAGES.filter(([, operation]) => may(operation)).map(([name]) =>
    h(Entry, { name: h("a", { href: pageUrl(`/${name}`) }, texts("ui")(`page_${name}`)), note: t(`about_${name}`) }),
  );
  return [
    h(Heading, { title: t("title") }, iconButton("again", t("check"), health.reload)),
    loaded(health, (found) =>
      found ? describe(found, health.reload) : h("div", { class: "card" }, show({ kind: "bad", text: "unreachable" })),
    ),
    pages.length > 0 && h(Section, { title: t("technical") }, entryList(pages)),
  ];
}

/** @param {boolean} isUp */
const mark = (isUp) => h("span", { class: `mark ${isUp ? "good" : "bad"}` }, t(isUp ? "up" : "down"));

/** A shop that has invited machines shows those, and any other its nodes. @param {Schema<"Health">} health */
function describeMachines(health) {
  const { machines, nodes } = health;
  if (!machines?.members.length) {
    const entries = nodes.map(({ address, clock_skew_s: skew }) => h(Entry, { name: address }, mark(skew !== null)));
    return [show(judgeNodes(health)), entryList(entries)];
  }
  const entries = machines.members.map(({ number, name, address, up }) =>
    h(Entry, { name: t("machine", { number }), note: `${name} · ${address}` }, mark(up)),
  );
  return [show(judgeMachines(machines)), entryList(entries)];
}

/** @param {Schema<"Health">} health @param {() => unknown} reload */
function describe(health, reload) {
  const reasons = health.reasons.map((reason) => h("li", null, reason));
  return [
    h(
      "div",
      { class: "side-by-side" },
      h(
        Section,
        { title: t("server") },
        describeAlarms(health).map((text) => h(Finding, { kind: "bad" }, text)),
        show(judgeSelling(health)),
        judgeDisk(health).map(show),
        h("p", { class: "soft small card-foot" }, t("version", { version: health.version, build: health.build })),
      ),
      h(Section, { title: t("nodes") }, describeMachines(health)),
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
