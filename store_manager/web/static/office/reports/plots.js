// Plots in SVG. Their coordinates are percentages, so they fit any width while the text keeps its size.
// A screen reader gets a summary; the table of the report has every value.

import { number } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

/** @typedef {{ name: string, value: number, text: string }} Value `text` is the value as people read it. */
/** @typedef {Value & { before?: Value }} Point `before` is drawn behind it, for comparison. */

const t = texts("reports");

const TOP = 20;
const HEIGHT = 170;
const ROW_HEIGHT = 42;
const MAX_BARS = 10;
const MAX_NAME = 26;
const MAX_AXIS_NAMES = 6;

/** Return round values from 0 or below up to the highest value or above. @param {number[]} values */
export function ticksFor(values) {
  const [low, high] = [Math.min(0, ...values), Math.max(0, ...values)];
  const rough = (high - low || 1) / 4;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10);
  const first = Math.floor(low / step);
  return Array.from({ length: Math.max(Math.ceil(high / step) - first, 1) + 1 }, (_, index) => (first + index) * step);
}

/** @param {string} label @param {Point[]} points @param {number} height @param {import("../../ui/preact.js").ComponentChildren} content @param {string[]} [legend] */
function figure(label, points, height, content, legend) {
  const highest = points.reduce((best, point) => (point.value > best.value ? point : best));
  const summary = t("plot_summary", { label, name: highest.name, value: highest.text });
  return h(
    "figure",
    { class: "card plot" },
    h("figcaption", null, label),
    h("svg", { role: "img", "aria-label": summary, width: "100%", height }, content),
    legend &&
      h(
        "p",
        { class: "legend soft small" },
        legend.map((name, place) =>
          h("span", null, h("span", { class: place ? "swatch before" : "swatch" }), h("span", { class: "name" }, name)),
        ),
      ),
  );
}

/**
 * Amounts over time. Short names stand below their columns; of long ones, only the first and the last fit.
 * @param {string} label @param {Point[]} points @param {{ hasShortNames?: boolean, legend?: string[] }} [options]
 */
export function columnPlot(label, points, { hasShortNames, legend } = {}) {
  const ticks = ticksFor(points.flatMap((point) => [point.value, point.before?.value ?? 0]));
  const [low, high] = [ticks[0], ticks[ticks.length - 1]];
  const y = (/** @type {number} */ value) => TOP + (HEIGHT * (high - value)) / (high - low);
  const slot = 100 / Math.max(points.length, 7);
  /** @param {Value} point @param {number} start In slots. @param {number} width @param {string} [look] */
  const column = ({ name, value, text }, start, width, look = value < 0 ? "negative" : "") =>
    h(
      "rect",
      {
        x: `${start * slot}%`,
        width: `${width * slot}%`,
        y: y(Math.max(value, 0)),
        height: Math.abs(y(value) - y(0)),
        rx: 3,
        class: look,
      },
      h("title", null, `${name}: ${text}`),
    );
  const columns = points.map((point, index) =>
    point.before
      ? [column(point.before, index + 0.36, 0.52, "before"), column(point, index + 0.12, 0.52)]
      : column(point, index + 0.15, 0.7),
  );
  const grid = ticks.map((tick) => [
    h("line", { x1: 0, x2: "100%", y1: y(tick), y2: y(tick) }),
    h("text", { x: -8, y: y(tick) + 4, "text-anchor": "end", class: "soft" }, number(tick)),
  ]);
  const bottom = TOP + HEIGHT + 20;
  /** @param {number} index @param {number} percent @param {string} anchor */
  const name = (index, percent, anchor) =>
    h("text", { x: `${percent}%`, y: bottom, "text-anchor": anchor, class: "soft" }, points[index].name);
  const every = Math.ceil(points.length / MAX_AXIS_NAMES);
  const names = hasShortNames
    ? points.map((_, index) => index % every === 0 && name(index, (index + 0.5) * slot, "middle"))
    : [name(0, 0, "start"), points.length >= 7 && name(points.length - 1, 100, "end")];
  return figure(label, points, bottom + 6, h("g", { class: "over-time" }, grid, columns, names), legend);
}

/** The first entries of a ranking. @param {string} label @param {Point[]} all */
export function barPlot(label, all) {
  const points = all.slice(0, MAX_BARS);
  const longest = Math.max(...points.map((point) => Math.abs(point.value))) || 1;
  const rows = points.map(({ name, value, text }, index) => {
    const y = index * ROW_HEIGHT + 16;
    const letters = [...name];
    return [
      h("text", { x: 0, y }, letters.length > MAX_NAME ? `${letters.slice(0, MAX_NAME - 1).join("")}…` : name),
      h("text", { x: "100%", y, "text-anchor": "end" }, text),
      h("rect", {
        y: y + 6,
        height: 10,
        rx: 3,
        width: `${(100 * Math.abs(value)) / longest}%`,
        class: value < 0 ? "negative" : "",
      }),
    ];
  });
  return figure(label, points, points.length * ROW_HEIGHT, rows);
}
