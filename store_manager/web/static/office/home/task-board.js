// The tasks at the top of Home: a button for each kind that has any, which opens its first entries.

import { loaded } from "../../ui/loading.js";
import { h, useId, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { MAX_CARD_ROWS, outline, useRounds } from "../reports/cards.js";
import { KINDS } from "./tasks.js";
import { sentenceOf } from "./warnings.js";

/** @import { Load } from "../../ui/loading.js" */
/** @import { Entry, Kind, Place, Task } from "./tasks.js" */
/** @import { Warning } from "./warnings.js" */

const t = texts("home");

/** @param {Entry} entry */
const drawEntry = ({ name, address, note, mark, onClick }) =>
  h(
    "li",
    { key: address + note },
    h("a", { href: address, onClick }, name),
    h("span", { class: "soft small" }, note),
    mark && h("span", { class: `mark ${mark[1]}` }, mark[0]),
  );

/** @param {Task} task */
function drawDetails({ text, entries = [], all }) {
  const count = entries.length - MAX_CARD_ROWS;
  return [
    text,
    entries.length > 0 && h("ul", { class: "task-entries" }, entries.slice(0, MAX_CARD_ROWS).map(drawEntry)),
    all && h("a", { class: "leads-on", href: all }, count > 0 ? t("see_more", { count }) : t("see_all")),
  ];
}

/** @param {Kind} kind @param {Load<Task | null>} load */
function describe({ name, picture }, load) {
  /** @returns {Task} */
  const failure = () => ({
    title: t("unread", { name: t(`kind_${name}`) }),
    tone: "bad",
    text: loaded(load, () => null),
  });
  const task = load.error ? failure() : load.data;
  return task ? [{ name, picture, ...task, text: task.draw?.(load.reload) ?? task.text }] : [];
}

/** @param {Warning[]} warnings @returns {ReturnType<typeof describe>} */
function describeReminders(warnings) {
  const reminders = warnings.filter((one) => !one.isUrgent);
  const sentences = reminders.map((one) => h("li", null, sentenceOf(one)));
  const task = {
    title: t("warnings", { count: reminders.length }),
    hint: [...new Set(reminders.map((one) => t(one.isAboutSystem ? "topic_system" : "topic_sign_in")))].join(" · "),
    text: h("ul", null, sentences),
  };
  return reminders.length > 0 ? [{ name: "reminders", picture: "warning", tone: "warn", ...task }] : [];
}

/** Each kind loads by itself, so one that fails leaves the others. @param {Place & { round: number, warnings?: Warning[] }} props */
export function Tasks({ location, today, round, warnings }) {
  const id = useId();
  const [opened, setOpened] = useState("");
  const loads = KINDS.map(({ needs, read, isReadOnce }) => {
    const readAllowed = async () => (may(needs) ? read({ location, today }) : null);
    return useRounds(readAllowed, isReadOnce ? [] : [location, today], isReadOnce ? 0 : round);
  });
  const tasks = [...KINDS.flatMap((kind, place) => describe(kind, loads[place])), ...describeReminders(warnings ?? [])];
  const isLoading = !warnings || loads.some((load) => load.data === undefined && !load.error);
  // The details follow their button, for the keyboard, and are drawn below all buttons.
  const cells = tasks.flatMap((task) => {
    const isOpen = task.name === opened;
    const button = h(
      "button",
      {
        key: task.name,
        type: "button",
        class: `task ${task.tone ?? ""}`,
        "aria-expanded": isOpen,
        "aria-controls": isOpen ? id : undefined,
        onClick: () => setOpened(isOpen ? "" : task.name),
      },
      icon(task.picture),
      h(
        "span",
        null,
        h("span", null, task.title),
        " ",
        task.hint && h("span", { class: "soft small wide" }, task.hint),
      ),
    );
    return isOpen ? [button, h("div", { key: "details", id, class: "task-details" }, drawDetails(task))] : [button];
  });
  const calm = () => h("p", { class: "no-tasks" }, icon("check"), t("no_tasks"));
  return h(
    "section",
    { class: "card task-board", "aria-label": t("tasks"), "aria-busy": isLoading },
    tasks.length > 0 ? cells : isLoading ? outline() : calm(),
  );
}
