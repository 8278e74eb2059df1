// The sales on account that wait for an invoice: of all customers, and of one.

import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { showCount, useFirstRows } from "../record-lists.js";
import { total } from "../reports/parts.js";
import { Section } from "../section.js";
import { nameMonth, recentMonths } from "./months.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("invoices");

const OFFERED_MONTHS = 12;

/** @param {string} since A month. */
async function readCustomers(since) {
  /** @type {Schema<"UninvoicedCustomer">[]} */
  const customers = [];
  /** @type {string | undefined} */
  let cursor;
  do {
    const page = await call("GET", "/users/reports/uninvoiced-sales", {
      query: { from: `${since}-01`, cursor },
      timeoutMs: 60000,
    });
    customers.push(...page.customers);
    cursor = page.next ?? undefined;
  } while (cursor);
  return customers.sort((one, other) => one.month.localeCompare(other.month) || one.name.localeCompare(other.name));
}

export function Waiting() {
  const months = recentMonths(OFFERED_MONTHS).slice(1);
  const state = useListState({ since: months });
  const rows = useLoad(() => readCustomers(state.values.since), [state.values.since]);
  const options = months.map((month) => [month, t("since_month", { month: nameMonth(month) })]);
  return [
    h(Heading, { title: t("uninvoiced"), back: [href("invoices"), t("title")] }),
    list({
      label: t("uninvoiced"),
      chips: h(Chip, { label: t("month"), options, ...state.bind("since") }),
      rows,
      keyOf: (one) => `${one.user_id} ${one.month}`,
      linkTo: (one) => href("invoices", "new", one.user_id, one.month),
      empty: h(Empty, { title: t("none_waiting"), text: t("none_waiting_text") }),
      columns: [
        { title: t("customer"), isLong: true, cell: (one) => one.name },
        { title: t("month"), place: "note", cell: (one) => nameMonth(one.month) },
        {
          title: texts("sales")("title"),
          isNumber: true,
          place: "note",
          cell: (one) => showCount(one.sales, true),
          brief: (one) => t("sales", { count: one.sales }),
        },
        { title: t("total"), isNumber: true, place: "figure", cell: (one) => money(one.total) },
      ],
    }),
  ];
}

/** The card of a customer with sales on account, with a row for each month. @param {{ userId: string }} props */
export function CustomerWaiting({ userId }) {
  // A row is a whole response here, so that an empty one does not go on through years of invoiced sales.
  const pages = usePages(async (cursor) => {
    const request = { path: { user_id: userId }, query: { cursor, limit: 100 } };
    const { sales, next } = await call("GET", "/users/{user_id}/account/uninvoiced-sales", request);
    return { rows: [sales], next };
  }, []);
  const sales = pages.data?.flat() ?? [];
  const names = [...new Set(sales.map((sale) => sale.booked_on.slice(0, 7)))];
  const months = names.map((month) => ({
    month,
    sales: sales.filter((sale) => sale.booked_on.startsWith(month)),
    isComplete: !pages.hasMore || month !== names.at(-1),
  }));
  const rows = useFirstRows({ ...pages, data: pages.data && months });
  return (
    Boolean(months.length || pages.error) &&
    h(
      Section,
      { title: t("uninvoiced") },
      list({
        label: t("uninvoiced"),
        rows,
        empty: null,
        keyOf: ({ month }) => month,
        linkTo: ({ month }) => href("invoices", "new", userId, month),
        columns: [
          { title: t("month"), isLong: true, cell: ({ month }) => t("invoice_month", { month: nameMonth(month) }) },
          {
            title: texts("sales")("title"),
            place: "note",
            cell: ({ sales, isComplete }) => t(isComplete ? "sales" : "sales_at_least", { count: sales.length }),
          },
          {
            title: t("total"),
            isNumber: true,
            place: "figure",
            cell: ({ sales, isComplete }) => isComplete && money(total(sales, (sale) => sale.total)),
          },
        ],
      }),
    )
  );
}
