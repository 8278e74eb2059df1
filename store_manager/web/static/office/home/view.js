// Where the back office begins: today beside last week, and what needs attention. A new shop begins with its first steps.

import { longDate, shopClock, timezoneOf } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useLoad } from "../../ui/loading.js";
import { isChain, MAIN, ownLocations, worksAt } from "../../ui/locations.js";
import { Notice } from "../../ui/notice.js";
import { h, useEffect, useRef, useState } from "../../ui/preact.js";
import { may, useSession } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { ALL, useScope } from "../scope.js";
import { Section } from "../section.js";
import { useFigures } from "./cards.js";
import { compareDays } from "./days.js";
import { FirstSteps, readProgress } from "./first-steps.js";
import { BestSellers, Clerks, Locations } from "./rankings.js";
import { SetUpQuestion } from "./set-up.js";
import { Debtors, Due, Flagged, LowStock, Shortages } from "./tasks.js";
import { Today } from "./today.js";
import { findWarnings } from "./warnings.js";

/** @import { Warning } from "./warnings.js" */

const t = texts("home");

const REFRESH_MS = 5 * 60 * 1000;

/** Return a number that grows every few minutes while the page is seen, and when it is seen again. */
function useRound() {
  const [round, setRound] = useState(0);
  useEffect(() => {
    const advance = () => document.hidden || setRound((last) => last + 1);
    const timer = setInterval(advance, REFRESH_MS);
    document.addEventListener("visibilitychange", advance);
    return () => {
      clearInterval(timer);
      document.removeEventListener("visibilitychange", advance);
    };
  }, []);
  return round;
}

export function View() {
  const { shop } = useSession();
  const { scope, location, select, choose } = useScope();
  // The whole chain counts the days of its main location.
  const days = compareDays(shopClock(Date.now(), timezoneOf(location ?? MAIN)));
  const shown = { scope, location, ...days, round: useRound() };
  const progress = useLoad(async () => (may("change_shop") ? readProgress() : null), []).data;
  const warnings = useFigures({ ...shown, scope: undefined }, findWarnings).data ?? [];
  const lesser = warnings.filter((one) => !one.isUrgent);
  const list = useRef(/** @type {HTMLUListElement | null} */ (null));
  // Somebody who is limited to several locations can't choose all of them, so they always see them side by side.
  const comparesLocations = isChain() && (worksAt(ALL) ? !location : ownLocations().length > 1);
  const isNew = Boolean(progress && !progress.hasSold);
  const steps = progress && shop && (isNew || !shop.name) && h(FirstSteps, { shop, ...progress });
  return h(
    "div",
    { class: "dashboard stack" },
    h(
      Heading,
      { title: t(isNew ? "welcome" : "today"), note: longDate(days.day) },
      lesser.length > 0 &&
        h(
          "button",
          { type: "button", class: "quiet to-warnings", onClick: () => list.current?.querySelector("a")?.focus() },
          icon("warning"),
          t("warnings", { count: lesser.length }),
        ),
      select,
    ),
    warnings.filter((one) => one.isUrgent).map((one) => h(Notice, { kind: "bad" }, sentenceOf(one))),
    isNew && steps,
    h(SetUpQuestion, null),
    h(Today, shown),
    h(
      "div",
      { class: "cards" },
      h(BestSellers, shown),
      h(Clerks, shown),
      comparesLocations && h(Locations, { ...shown, onChoose: choose }),
    ),
    h(
      "div",
      { class: "cards" },
      h(Shortages, shown),
      h(LowStock, shown),
      h(Due, shown),
      h(Flagged, shown),
      h(Debtors, shown),
    ),
    lesser.length > 0 &&
      h(
        Section,
        { title: t("attention") },
        h(
          "ul",
          { class: "warnings", ref: list },
          lesser.map((one) => h("li", null, icon("warning"), h("span", null, sentenceOf(one)))),
        ),
      ),
    !isNew && steps,
  );
}

/** @param {Warning} warning */
const sentenceOf = ({ text, link, address }) => [text, " ", h("a", { href: address }, link)];
