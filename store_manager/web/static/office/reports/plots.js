// The chart of amounts over time, in SVG. Its coordinates are percentages, so it fits any width while the text keeps its size.
// A screen reader gets a summary; the table of the report has every value.

import { dayAndMonth, dayRange, money, monthName, shortMoney, timeOfDay } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { total } from "./parts.js";
import { cutIntoSlots, unitFor } from "./periods.js";

/** @import { Range, Unit } from "./periods.js" */
/** @typedef {{ name: string, amount: string }} Value */
/** @typedef {{ tick: string, now?: Value, before?: Value }} Slot `tick` is its short name on the axis. */
/** @template Row @typedef {{ days: Range, rows: Row[] }} Series */

const t = texts("reports");

const TOP = 10;
const HEIGHT = 160;
const AXIS_HEIGHT = 26;
const MIN_SLOTS = 7;

/** A phone shows every second name. */
const MAX_AXIS_NAMES = 8;

/** A chart shows at least the hours of a usual day, so that one sale does not fill it. */
const USUAL_HOURS = [9, 17];

/** Return round values from 0 or below up to the highest value or above. @param {number[]} values */
export function ticksFor(values) {
  const [low, high] = [Math.min(0, ...values), Math.max(0, ...values)];
  const rough = (high - low || 1) / 4;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10);
  const first = Math.floor(low / step);
  return Array.from({ length: Math.max(Math.ceil(high / step) - first, 1) + 1 }, (_, index) => (first + index) * step);
}

/** @param {number} hour */
export const hourName = (hour) => timeOfDay(`${hour}:00`, { hour: "numeric" });

/**
 * Draw the revenue of each hour of the day, with that of earlier days beside it.
 * @param {Series<{ hour: number, revenue: string }>} now @param {Series<{ hour: number, revenue: string }>} [before]
 */
export function hourPlot(now, before) {
  const hours = [...USUAL_HOURS, ...[...now.rows, ...(before?.rows ?? [])].map((row) => row.hour)];
  const first = Math.min(...hours);
  const slots = Array.from({ length: Math.max(...hours) - first + 1 }, (_, place) => {
    const tick = hourName(first + place);
    /** @param {typeof now} series */
    const read = ({ days, rows }) => ({
      name: `${dayRange(days)}, ${tick}`,
      amount: total(
        rows.filter((row) => row.hour === first + place),
        (row) => row.revenue,
      ),
    });
    return { tick, now: read(now), before: before && read(before) };
  });
  return columnPlot(t("revenue"), slots, now.days, before?.days);
}

/** @type {Record<Unit, (day: string) => string>} */
const TICKS = { day: dayAndMonth, week: dayAndMonth, month: monthName, year: (day) => day.slice(0, 4) };

/**
 * Draw an amount for each day of a period, also for those without sales. A long period gets longer slots.
 * If the earlier period is longer, as January is beside February, the chart has room for all of it.
 * @param {string} label @param {Series<{ day: string, amount: string }>} now
 * @param {Series<{ day: string, amount: string }>} [before]
 */
export function dayPlot(label, now, before, unit = unitFor(now.days)) {
  /** @param {typeof now} series */
  const read = ({ days, rows }) =>
    cutIntoSlots(days, unit).map((slot) => {
      const own = rows.filter(({ day }) => slot.from <= day && day <= slot.to);
      return { tick: TICKS[unit](slot.from), name: dayRange(slot), amount: total(own, (row) => row.amount) };
    });
  const values = read(now);
  const earlier = before ? read(before) : [];
  const slots = Array.from({ length: Math.max(values.length, earlier.length) }, (_, place) => ({
    tick: values[place]?.tick ?? "",
    now: values[place],
    before: earlier[place],
  }));
  return columnPlot(label, slots, now.days, before?.days);
}

/** @param {string} label @param {Slot[]} slots @param {Range} days @param {Range} [earlierDays] */
function columnPlot(label, slots, days, earlierDays) {
  // Earlier days without any amount get no columns and no key.
  const earlier = slots.some(({ before }) => Number(before?.amount)) ? earlierDays : undefined;
  const ticks = ticksFor(slots.flatMap(({ now, before }) => [now, before].map((one) => Number(one?.amount ?? 0))));
  const low = ticks[0];
  const high = ticks[ticks.length - 1];
  const y = (/** @type {number} */ value) => TOP + (HEIGHT * (high - value)) / (high - low);
  const slotPercent = 100 / slots.length;
  const widthPercent = (earlier ? 38 : 68) / Math.max(slots.length, MIN_SLOTS);
  const middleOf = (/** @type {number} */ place) => (place + 0.5) * slotPercent;

  /** @param {Value} value @param {number} middle @param {string} look */
  function column({ name, amount }, middle, look) {
    const value = Number(amount);
    const box = { x: `${middle - widthPercent / 2}%`, width: `${widthPercent}%`, y: y(Math.max(value, 0)) };
    return h(
      "rect",
      { ...box, height: Math.abs(y(value) - y(0)), rx: 2, class: look },
      h("title", null, `${name}: ${money(amount)}`),
    );
  }

  const shift = earlier ? widthPercent / 2 : 0;
  const columns = slots.map(({ now, before }, place) => [
    earlier && before && column(before, middleOf(place) + shift, "before-column"),
    now && column(now, middleOf(place) - shift, Number(now.amount) < 0 ? "negative" : ""),
  ]);
  const grid = ticks.map((tick) => [
    h("line", { x1: 0, x2: "100%", y1: y(tick), y2: y(tick) }),
    h("text", { x: -8, y: y(tick) + 4, "text-anchor": "end" }, shortMoney(tick)),
  ]);
  const every = Math.ceil(slots.length / MAX_AXIS_NAMES);
  const isCrowded = slots.length > MAX_AXIS_NAMES / 2;
  const names = slots.map(({ tick }, place) => {
    const position = { x: `${middleOf(place)}%`, y: TOP + HEIGHT + 20, "text-anchor": "middle" };
    const isSecond = isCrowded && (place / every) % 2 === 1;
    return place % every === 0 && h("text", { ...position, class: isSecond ? "wide" : "" }, tick);
  });
  const highest = slots
    .flatMap((slot) => slot.now ?? [])
    .reduce((best, one) => (Number(one.amount) > Number(best.amount) ? one : best));
  const summary = t("plot_summary", { label, name: highest.name, value: money(highest.amount) });
  /** @param {Range} range @param {string} look */
  const key = (range, look) => h("span", null, h("span", { class: `swatch ${look}` }), dayRange(range));
  return h(
    "figure",
    { class: "plot" },
    h("svg", { role: "img", "aria-label": summary, height: TOP + HEIGHT + AXIS_HEIGHT }, grid, columns, names),
    h("figcaption", { class: "soft small" }, key(days, ""), earlier && key(earlier, "before")),
  );
}
