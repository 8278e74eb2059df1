// What customers owe on their accounts, by age.

import { unitsOf } from "../../shared/orders/labels.js";
import { call } from "../../ui/api.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { worksAt } from "../../ui/locations.js";
import { Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { total } from "../reports/parts.js";
import { ALL } from "../scope.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("accounts");

/** @type {("late_1_to_30" | "late_31_to_60" | "late_61_to_90" | "late_over_90")[]} */
export const LATE = ["late_1_to_30", "late_31_to_60", "late_61_to_90", "late_over_90"];

/** @param {string} on A day, or nothing for the present. */
async function loadPages(on) {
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
  if (!maySeeDebts()) {
    return [];
  }
  // The report reads every card, also those with points. A shop without debts is spared that.
  const booked = await call("GET", "/users/reports/debts", { query: { journal_only: true }, timeoutMs: 60000 });
  return Number(booked.journal_receivables) ? (await loadPages("")).flatMap((page) => page.customers) : [];
}

/** @param {Schema<"Debts">[]} pages */
function draw(pages) {
  const rows = pages.flatMap((page) => page.customers).sort((one, other) => Number(other.debt) - Number(one.debt));
  const [owed, booked] = [total(pages, (page) => page.total), pages[0].journal_receivables];
  /** @param {Schema<"Debtor">} debtor */
  const nameOf = ({ name, user_id }) => (name ? h("a", { href: href("customers", user_id) }, name) : t("erased"));
  return [
    h("p", null, h("strong", null, t("total", { amount: money(owed) }))),
    unitsOf(owed) !== unitsOf(booked) && h(Notice, { kind: "warn" }, t("journal_differs", { amount: money(booked) })),
    rows.length === 0
      ? h(Empty, { title: t("none_owed") })
      : table({
          label: t("debts"),
          rows,
          columns: [
            { title: t("customer"), cell: nameOf },
            { title: t("debt"), isNumber: true, cell: (one) => money(one.debt) },
            { title: t("all_late"), isNumber: true, cell: (one) => money(total(LATE, (age) => one[age])) },
            ...LATE.map((age) => ({
              title: t(age),
              isNumber: true,
              isWide: true,
              cell: (/** @type {Schema<"Debtor">} */ one) => Number(one[age]) > 0 && money(one[age]),
            })),
          ],
        }),
  ];
}

export function Debts() {
  const back = /** @type {[string, string]} */ ([href("customers"), texts("customers")("title")]);
  const form = useForm({ on: "" });
  const [on, setOn] = useState("");
  const load = useLoad(() => loadPages(on), [on]);
  return [
    h(Heading, { title: t("debts"), back }),
    h(
      Form,
      { form, submit: t("show"), onSubmit: async (values) => setOn(values.on) },
      h(Field, { name: "on", label: t("on"), hint: t("on_hint"), kind: "date" }),
    ),
    loaded(load, draw),
  ];
}
