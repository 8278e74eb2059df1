// All invoices and credit notes, newest first. They are issued and cancelled from their sale.

import { InvoiceButtons, noteOf, titleOf } from "../../shared/invoices.js";
import { hasWords } from "../../shared/plain-text.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call, Refused } from "../../ui/api.js";
import { date, money, today } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { isLimited } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { language, texts } from "../../ui/texts.js";
import { icon } from "../icons.js";

/** @import { Invoice } from "../../shared/invoices.js" */

const t = texts("invoices");

const OFFERED_MONTHS = 24;
const MONTH = /^\d{4}-(0[1-9]|1[0-2])$/;
const WHOLE_NUMBER = /^\d{4}-\d\d\S*-\d{4,}$/;

export function View() {
  const state = useListState({ search: "", month: "" });
  const month = MONTH.test(state.values.month) ? state.values.month : "";
  const pages = usePages((cursor) => findPage(state.words, month, cursor), [state.words, month]);
  return [
    h(Heading, { title: t("title") }),
    list({
      label: t("title"),
      state,
      search: t("search"),
      chips: h(Chip, { label: t("month"), options: monthOptions(month), ...state.bind("month"), value: month }),
      rows: pages,
      keyOf: (invoice) => invoice.number,
      linkTo: (invoice) => href("sales", invoice.order_id),
      pictureOf: () => h("span", { class: "thumbnail initial" }, icon("file")),
      empty: h(Empty, { title: isLimited() ? t("none_of_own_locations") : t("none"), text: t("none_text") }),
      columns: [
        { title: t("invoice"), cell: (invoice) => h("span", { class: "number" }, titleOf(invoice)), note: noteOf },
        { title: t("issued_on"), place: "note", cell: (invoice) => dayCell(invoice.issued_on) },
        { title: t("customer"), place: "note", cell: (invoice) => invoice.buyer.name },
        Boolean(pages.data?.some((invoice) => invoice.due_on)) && {
          title: t("due_on"),
          cell: (invoice) => invoice.due_on && dayCell(invoice.due_on),
        },
        {
          title: t("total"),
          isNumber: true,
          place: "figure",
          cell: ({ kind, total, currency }) => money(kind === "INVOICE" ? total : `-${total}`, currency),
        },
        {
          title: texts("list")("actions"),
          place: "action",
          cell: (invoice) =>
            h(
              ActionMenu,
              { name: texts("list")("actions_of", { name: invoice.number }) },
              h(InvoiceButtons, { invoice }),
            ),
        },
      ],
    }),
  ];
}

/** @param {string} day */
const dayCell = (day) => h("span", { class: "number soft" }, date(day));

/** The API finds only a whole number. For other words, the pages are read and filtered here. @param {string} search @param {string} month @param {string} [cursor] */
async function findPage(search, month, cursor) {
  const numbered = !month && !cursor && WHOLE_NUMBER.test(search) && (await findNumber(search));
  if (numbered) {
    return { rows: [numbered] };
  }
  const { invoices, next } = await call("GET", "/invoices", { query: { month, cursor, limit: search ? 100 : 25 } });
  /** @param {Invoice} invoice */
  const matches = ({ number, order_number, buyer, buyer_order_number }) =>
    hasWords(search, [number, order_number, buyer.name, buyer_order_number]);
  return { rows: invoices.filter(matches), next };
}

/** @param {string} number */
const findNumber = (number) =>
  call("GET", "/invoices/{number}", { path: { number }, quiet: true }).catch((error) =>
    error instanceof Refused ? null : Promise.reject(error),
  );

/** Return the last months, and the chosen one if it is older. @param {string} chosen */
function monthOptions(chosen) {
  const [year, month] = today().split("-").map(Number);
  const names = new Intl.DateTimeFormat(language, { month: "long", year: "numeric", timeZone: "UTC" });
  const recent = Array.from({ length: OFFERED_MONTHS }, (_, back) =>
    new Date(Date.UTC(year, month - 1 - back)).toISOString().slice(0, 7),
  );
  const months = [...new Set([...recent, chosen])].filter(Boolean);
  return [["", t("all_months")], ...months.map((one) => [one, names.format(new Date(one))])];
}
