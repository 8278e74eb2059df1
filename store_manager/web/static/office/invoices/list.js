// All invoices and credit notes, newest first, with what is still due.

import { InvoiceButtons, noteOf, paymentMark, signedTotal, titleOf } from "../../shared/invoices.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { date, dayAndMonth, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { isLimited } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { isMonth, nameMonth, recentMonths } from "./months.js";
import { PayInvoice, takesPayment } from "./payment.js";

/** @import { Invoice } from "../../shared/invoices.js" */

const t = texts("invoices");

const PAGE_SIZE = 25;
const OFFERED_MONTHS = 24;
const DUES = ["unpaid", "overdue"];

/** Return the address of a customer's invoices. @param {string} userId */
export const invoicesOf = (userId) => `${href("invoices")}?customer=${userId}`;

export function Invoices() {
  const state = useListState({ search: "", month: "", due: ["", ...DUES], customer: "" });
  const { due, customer } = state.values;
  const month = isMonth(state.values.month) ? state.values.month : "";
  const filters = {
    search: state.words || undefined,
    month: month || undefined,
    user_id: customer || undefined,
    unpaid: due === "unpaid" || undefined,
    overdue: due === "overdue" || undefined,
  };
  const pages = usePages(
    async (cursor) => {
      const { invoices, next } = await call("GET", "/invoices", { query: { ...filters, cursor, limit: PAGE_SIZE } });
      return { rows: invoices, next };
    },
    [JSON.stringify(filters)],
    { mayBeginEmpty: state.isFiltered },
  );
  const dues = [["", t("all")], ...DUES.map((one) => [one, t(`status_${one.toUpperCase()}`)])];
  const isUnsearched = pages.hasMore && state.isFiltered;
  const searchOlder = h("button", { type: "button", onClick: pages.loadMore }, t("search_older"));
  return [
    h(
      Heading,
      { title: t("title") },
      may("report_uninvoiced_sales") && linkButton(href("invoices", "waiting"), t("waiting"), true),
    ),
    list({
      label: t("title"),
      state,
      search: t("search"),
      chips: [
        h(Chip, { label: t("status"), options: dues, ...state.bind("due") }),
        h(Chip, { label: t("month"), options: monthOptions(month), ...state.bind("month"), value: month }),
        customer && h(CustomerChip, state.bind("customer")),
      ],
      rows: pages,
      keyOf: (invoice) => invoice.number,
      linkTo: (invoice) => href("invoices", invoice.number),
      summary: isUnsearched && t("older_may_match"),
      noMatch: isUnsearched
        ? { title: t("none_of_newest"), text: t("older_may_match"), action: searchOlder }
        : undefined,
      empty: h(Empty, { title: isLimited() ? t("none_of_own_locations") : t("none"), text: t("none_text") }),
      columns: [
        { title: t("invoice"), cell: (invoice) => h("span", { class: "number" }, titleOf(invoice)), note: describe },
        { title: t("customer"), isLong: true, place: "note", cell: (invoice) => invoice.buyer.name },
        {
          title: t("status"),
          place: "mark",
          cell: (invoice) => paymentMark(invoice),
          note: dueDayOf,
          brief: markWithRest,
        },
        { title: t("amount_due"), isNumber: true, cell: amountDueOf },
        { title: t("total"), isNumber: true, place: "figure", cell: signedTotal },
        { title: texts("list")("actions"), place: "action", cell: (invoice) => menuOf(invoice, pages.reload) },
      ],
    }),
  ];
}

/** Return the last months, and the chosen one if it is older. @param {string} chosen */
function monthOptions(chosen) {
  const months = [...new Set([...recentMonths(OFFERED_MONTHS), chosen])].filter(Boolean);
  return [["", t("all_months")], ...months.map((month) => [month, nameMonth(month)])];
}

/** @param {Invoice} invoice */
const describe = (invoice) => noteOf(invoice) || date(invoice.issued_on);

/** @param {Invoice} invoice */
const dueDayOf = ({ payment_status, due_on }) =>
  payment_status === "UNPAID" && due_on && h("span", { class: "number" }, t("due_by", { day: dayAndMonth(due_on) }));

/** @param {Invoice} invoice */
const amountDueOf = ({ amount_due, currency }) => Number(amount_due) > 0 && money(amount_due, currency);

/** A narrow list has no column for what is left of a partly paid invoice. @param {Invoice} invoice */
const markWithRest = (invoice) => paymentMark(invoice, invoice.amount_due !== invoice.total && amountDueOf(invoice));

/** @param {Invoice} invoice @param {() => Promise<void>} reload */
const menuOf = (invoice, reload) =>
  h(
    ActionMenu,
    { name: texts("list")("actions_of", { name: invoice.number }) },
    takesPayment(invoice) && h(PayInvoice, { invoice, reload }),
    h(InvoiceButtons, { invoice }),
    invoice.user_id && may("get_user") && h("a", { href: href("customers", invoice.user_id) }, t("open_customer")),
  );

/** A customer's page sets this filter. @param {{ value: string, initial: string, onChange: (value: string) => void }} props */
function CustomerChip(props) {
  const user = useLoad(() => call("GET", "/users/{user_id}", { path: { user_id: props.value } }), [props.value]);
  const options = [
    ["", t("all_customers")],
    [props.value, user.data?.name ?? t("customer")],
  ];
  return h(Chip, { label: t("customer"), options, ...props });
}
