// What customers owe on their accounts, by age.

import { unitsOf } from "../../shared/orders/labels.js";
import { DAY_LIMITS, isDay } from "../../shared/orders/period.js";
import { hasWords } from "../../shared/plain-text.js";
import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { list } from "../../ui/list/list.js";
import { sortField } from "../../ui/list/sorting.js";
import { useLoad } from "../../ui/loading.js";
import { worksAt } from "../../ui/locations.js";
import { Empty, Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { total } from "../reports/parts.js";
import { ALL } from "../scope.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("accounts");

/** @type {("late_1_to_30" | "late_31_to_60" | "late_61_to_90" | "late_over_90")[]} */
export const LATE = ["late_1_to_30", "late_31_to_60", "late_61_to_90", "late_over_90"];

/** @param {string} on A day, or nothing for the present. */
async function readDebtPages(on) {
  /** @type {Schema<"Debts">[]} */
  const pages = [];
  do {
    pages.push(
      await call("GET", "/users/reports/debts", {
        query: { on: on || undefined, cursor: pages.at(-1)?.next },
        timeoutMs: 60000,
      }),
    );
  } while (pages.at(-1)?.next);
  return pages;
}

export const maySeeDebts = () => may("report_debts") && worksAt(ALL);

/** Return the customers whose accounts are not settled, if the caller may see them. */
export async function readDebtors() {
  const pages = maySeeDebts() ? await readDebtPages("") : [];
  return pages.flatMap((page) => page.customers);
}

/** @param {Schema<"Debtor">} debtor */
const lateOf = (debtor) => total(LATE, (age) => debtor[age]);

/** The day for which the debts are shown. Empty means now. @param {{ value: string, onChange: (day: string) => void }} props */
function DayChip({ value, onChange }) {
  /** While somebody types the year, the field passes through the years 2, 20 and 202. @param {Event} event */
  function onInput({ target }) {
    const input = /** @type {HTMLInputElement} */ (target);
    if (input.validity.valid) {
      onChange(input.value);
    }
  }
  return h("label", { class: "list-chip" }, t("on"), h("input", { type: "date", value, onInput, ...DAY_LIMITS }));
}

export function Debts() {
  const state = useListState({ search: "", on: "", sort: sortField("-debt", ["name", "debt", "late"]) });
  const on = isDay(state.values.on) ? state.values.on : "";
  const load = useLoad(() => readDebtPages(on), [on]);
  const pages = load.data;
  const debtors = pages?.flatMap((page) => page.customers).filter((one) => hasWords(state.words, [one.name]));
  const owed = pages && total(pages, (page) => page.total);
  const booked = pages?.[0].journal_receivables;
  const back = [href("customers"), texts("customers")("title")];
  return [
    h(Heading, { title: t("debts"), back, note: owed && t("total", { amount: money(owed) }) }),
    owed &&
      booked &&
      unitsOf(owed) !== unitsOf(booked) &&
      h(Notice, { kind: "warn" }, t("journal_differs", { amount: money(booked) })),
    list({
      label: t("debts"),
      state,
      search: t("find_debtor"),
      chips: h(DayChip, { value: on, onChange: (day) => state.change({ on: day }) }),
      rows: { ...load, data: debtors },
      keyOf: (one) => one.user_id,
      linkTo: (one) => Boolean(one.name) && href("customers", one.user_id),
      empty: h(Empty, { title: t("none_owed") }),
      noMatch: state.words ? undefined : { title: t("none_owed") },
      columns: [
        {
          title: t("customer"),
          isLong: true,
          sort: "name",
          sortValue: (one) => one.name,
          cell: (one) => one.name || t("erased"),
        },
        {
          title: t("debt"),
          place: "figure",
          isNumber: true,
          sort: "debt",
          sortValue: (one) => Number(one.debt),
          cell: (one) => money(one.debt),
        },
        {
          title: t("all_late"),
          place: "note",
          isNumber: true,
          sort: "late",
          sortValue: (one) => Number(lateOf(one)),
          cell: (one) => money(lateOf(one)),
          brief: (one) => Number(lateOf(one)) > 0 && t("late", { amount: money(lateOf(one)) }),
        },
        ...LATE.map((age) => ({
          title: t(age),
          isNumber: true,
          cell: (/** @type {Schema<"Debtor">} */ one) =>
            Number(one[age]) > 0 ? money(one[age]) : h("span", { class: "soft" }, "—"),
        })),
      ],
    }),
  ];
}
