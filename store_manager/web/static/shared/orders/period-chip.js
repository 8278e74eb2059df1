// The period of a list, as a chip. Its value is the name of a preset, two days as 2026-11-01..2026-11-22, or "" for all days.

import { Chip } from "../../ui/list/chips.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { DAY_LIMITS, onDayInput, periodNamed, presetNames, readPeriod } from "./period.js";

const t = texts("orders");

/** Only a chip whose `initial` is "" offers all days. @param {{ value: string, initial: string, onChange: (value: string) => void }} props */
export function PeriodChip({ value, initial, onChange }) {
  const period = readPeriod(value, initial);
  const { from, to } = period ?? periodNamed("days30");
  const presets = [...presetNames(), "other"].map((name) => [name, t(`period_${name}`)]);
  /** @param {string} label @param {string} day @param {(day: string) => string} write */
  const dayInput = (label, day, write) =>
    h("input", {
      type: "date",
      "aria-label": label,
      value: day,
      onInput: onDayInput((typed) => onChange(write(typed))),
      ...DAY_LIMITS,
    });
  return [
    h(Chip, {
      label: t("period"),
      value: period?.name ?? "",
      initial,
      options: initial ? presets : [["", texts("list")("any_day")], ...presets],
      onChange: (name) => onChange(name === "other" ? `${from}..${to}` : name),
    }),
    period?.name === "other" &&
      h(
        "div",
        { class: "list-chip" },
        dayInput(t("from"), from, (day) => `${day}..${to}`),
        h("span", { "aria-hidden": "true" }, "–"),
        dayInput(t("to"), to, (day) => `${from}..${day}`),
      ),
  ];
}
