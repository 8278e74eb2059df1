// The key figures of a report, and how a figure has changed since an earlier period.

import { dayRange, money, number } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { changeOf, contrastWith } from "./periods.js";

/** @import { Column } from "../../ui/table.js" */
/** @import { Contrast, Earlier } from "./periods.js" */
/** @typedef {string | number | null | undefined} Value An amount or a count. Without one, it is not known. */
/**
 * @typedef {object} Figure
 * @property {string} name The name of its text.
 * @property {Value} value
 * @property {Value} [before]
 * @property {(value: number) => string} [write] By default, it is money.
 * @property {Wish} [wish]
 * @property {boolean} [isRate] A percentage of a percentage would mislead, so only the earlier rate is shown.
 * @property {string | false} [note] It stands in place of the comparison.
 */
/** @typedef {"more" | "less" | "neither"} Wish Which way of changing is good news. */

const t = texts("reports");

/** @param {number | string | null} value */
export const percent = (value) => (value === null ? "–" : t("percent", { value: number(value, 1) }));

/** @param {Value} value @returns {value is string | number} */
const isKnown = (value) => value !== null && value !== undefined;

/** Return the change as a mark, or nothing if it has no percentage. @param {Value} value @param {Value} before @param {Wish} [wish] */
export function changeMark(value, before, wish = "more") {
  const change = isKnown(value) && isKnown(before) ? changeOf(Number(value), Number(before)) : null;
  if (change === null) {
    return null;
  }
  const isNews = change !== 0 && wish !== "neither";
  const kind = change > 0 === (wish === "more") ? "good" : "bad";
  const sign = change > 0 ? "+" : "−";
  return h("span", { class: `mark ${isNews ? kind : ""}` }, change !== 0 && sign, percent(Math.abs(change)));
}

/** @param {Figure} figure @param {Contrast} contrast */
function comparison({ value, before, write = money, wish, isRate, note }, contrast) {
  if (note || !isKnown(before)) {
    return note;
  }
  const versus = h("span", null, t("versus", { value: write(Number(before)) }));
  return [contrast === "percent" && !isRate && changeMark(value, before, wish), " ", versus];
}

/** @param {(Figure | false)[]} figures @param {Contrast} [contrast] It keeps room for a comparison that is still loading. */
export function keyFigures(figures, contrast = "none") {
  const shown = figures.filter((figure) => figure !== false);
  const written = shown.map(({ value, write = money }) => (isKnown(value) ? write(Number(value)) : "–"));
  const cards = shown.map((figure, place) =>
    h(
      "div",
      { class: "card" },
      h("dt", null, t(figure.name)),
      h("dd", { class: "amount" }, written[place]),
      (contrast !== "none" || figure.note) && h("dd", { class: "change" }, comparison(figure, contrast)),
    ),
  );
  const letters = Math.max(...written.map((text) => text.length));
  return h("dl", { class: "report-figures", style: { "--letters": String(letters) } }, cards);
}

/**
 * Return the column that compares each row with its earlier self, if the earlier period has any rows.
 * @template Row
 * @param {Earlier | undefined} earlier @param {Row[] | undefined} before
 * @param {(row: Row) => unknown} keyOf @param {(row: Row) => string} amountOf
 * @returns {Column<Row> | false}
 */
export function changeColumn(earlier, before, keyOf, amountOf, isWide = false) {
  const amounts = new Map(before?.map((row) => [keyOf(row), amountOf(row)]));
  if (!earlier || amounts.size === 0) {
    return false;
  }
  const hasPercent = contrastWith(earlier) === "percent";
  /** @param {Row} row */
  function cell(row) {
    const amount = amounts.get(keyOf(row));
    const mark = hasPercent && changeMark(amountOf(row), amount);
    return mark || h("span", { class: "soft" }, hasPercent || amount === undefined ? "–" : money(amount));
  }
  return { title: hasPercent ? t("growth") : dayRange(earlier), isNumber: true, isWide: isWide || !hasPercent, cell };
}
