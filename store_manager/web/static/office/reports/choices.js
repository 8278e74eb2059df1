// The period, the location and the comparison that the address names, and their chips.

import { daysOf, readPeriod } from "../../shared/orders/period.js";
import { PeriodChip } from "../../shared/orders/period-chip.js";
import { dayRange, shopClock, timeOfDay, timezoneOf } from "../../ui/formats.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { MAIN } from "../../ui/locations.js";
import { h, useMemo } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { useScope } from "../scope.js";
import { earlierDays } from "./periods.js";

/** @import { Fields } from "../../ui/list/state.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Span } from "./parts.js" */
/** @import { Earlier } from "./periods.js" */
/** @typedef {ReturnType<typeof useChoices>} Choices */

const t = texts("reports");

const COMPARISONS = ["before", "year", "none"];

/**
 * @param {string} usualPeriod
 * @param {{ fields?: Fields, round?: number }} [more] A report's own fields. In a new `round`, the clock is read again.
 */
export function useChoices(usualPeriod, { fields, round } = {}) {
  const state = useListState({ period: usualPeriod, location: "", compare: COMPARISONS, ...fields });
  const { values, bind } = state;
  const { scope, location, chip, choose } = useScope(state);
  // The whole chain counts the days of its main location.
  const clock = useMemo(
    () => shopClock(Date.now(), timezoneOf(location ?? MAIN)),
    [JSON.stringify(values), location, round],
  );
  const today = clock.slice(0, 10);
  const period = /** @type {import("../../shared/orders/period.js").Period} */ (
    readPeriod(values.period, usualPeriod, today)
  );
  const days = daysOf(period);
  const comparison = values.compare === "year" ? "year" : "before";

  /** Return the address of a report with the same choices, or with "" that of the overview. @param {string} report @param {Record<string, string>} [more] */
  function addressOf(report, more) {
    const query = new URLSearchParams({
      period: values.period,
      ...(scope && { location: scope }),
      ...(values.compare !== COMPARISONS[0] && { compare: values.compare }),
      ...more,
    });
    return `${report ? href("reports", report) : href("reports")}?${query}`;
  }

  return {
    state,
    today,
    location,
    days: { ...days, location: scope },
    earlier: values.compare === "none" ? undefined : earlierDays({ ...period, ...days }, comparison, clock),
    addressOf,
    chooseLocation: choose,
    locationChip: chip,
    periodChip: h(PeriodChip, bind("period")),
    comparisonChip: h(Chip, {
      label: t("comparison"),
      options: COMPARISONS.map((name) => [name, t(`compare_${name}`)]),
      ...bind("compare"),
    }),
  };
}

/** @param {Earlier} earlier @param {boolean} endsDayEarly */
function describeEarlier({ until, ...earlier }, endsDayEarly) {
  const days = dayRange(earlier);
  if (!until) {
    return t("compared", { days });
  }
  return endsDayEarly ? t("compared_until", { days, time: timeOfDay(until) }) : t("compared_whole", { days });
}

/** A phone has one line for it. The chip already names a single day. @param {Span["days"]} days @param {Earlier} earlier @param {boolean} endsDayEarly */
function describeBriefly(days, earlier, endsDayEarly) {
  const versus = t("versus", { value: dayRange(earlier) });
  if (days.from !== days.to) {
    return `${dayRange(days)} ${versus}`;
  }
  return earlier.until && endsDayEarly ? `${versus}, ${timeOfDay(earlier.until)}` : versus;
}

/** Say which days are shown, and with which they are compared. @param {Span} span @param {boolean} endsDayEarly Whether the figures heed `until`. */
export const describeDays = ({ days, earlier }, endsDayEarly) => [
  h("span", { class: "shown-days" }, dayRange(days), earlier && ","),
  " ",
  earlier && h("span", { class: "earlier-days" }, describeEarlier(earlier, endsDayEarly)),
  earlier && h("span", { class: "brief-days" }, describeBriefly(days, earlier, endsDayEarly)),
];

/** The line of chips, and the days that they mean. @param {ComponentChildren} chips @param {ComponentChildren} description */
export const choiceBar = (chips, description) =>
  h(
    "div",
    { class: "report-bar" },
    h("div", { class: "list-chips" }, chips),
    description && h("p", { class: "soft small" }, description),
  );
