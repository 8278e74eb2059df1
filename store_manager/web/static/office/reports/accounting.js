// The reports on money: takings, taxes, the journal, and the closings of tills.

import { taxName } from "../../shared/orders/details.js";
import { isRealMethod, methodName } from "../../shared/orders/labels.js";
import { differenceMark, ShiftReport } from "../../shared/shift-report.js";
import { call } from "../../ui/api.js";
import { date, dateTime, money, number } from "../../ui/formats.js";
import { loaded, useLoad, usePages } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { shop, useSession } from "../../ui/session.js";
import { nameOfTax, signedBy } from "../../ui/shop-names.js";
import { pagedTable, table } from "../../ui/table.js";
import { hasText, texts } from "../../ui/texts.js";
import { exportedNumberOf, JournalTools } from "./journal-file.js";
import { cutNote, lateNote, moneyColumn, moneyPoint, tiles, total, useReport } from "./parts.js";
import { barPlot } from "./plots.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ReportProps } from "./parts.js" */

const t = texts("reports");

const MAX_JOURNAL_LINES = 500;

/** @param {ReportProps} props */
export function Takings(props) {
  const load = async () =>
    (
      await call("GET", "/orders/reports/takings", { query: { day: props.days.to, location: props.days.location } })
    ).methods.filter(isRealMethod);
  return useReport(props, load, (rows) => [
    tiles({ taken: money(total(rows, (row) => row.total)), paid_back: money(total(rows, (row) => row.refunded)) }),
    barPlot(
      t("taken"),
      rows.map((row) => moneyPoint(methodName(row.method), row.total)),
    ),
    table({
      label: t("report_takings"),
      rows,
      columns: [
        { title: t("method"), cell: (row) => methodName(row.method) },
        { title: t("payments"), isNumber: true, isWide: true, cell: (row) => number(row.payments) },
        moneyColumn("paid", (row) => row.paid, true),
        moneyColumn("paid_back", (row) => row.refunded),
        moneyColumn("taken", (row) => row.total),
      ],
    }),
  ]);
}

/** @param {string} taxable */
const untaxedRow = (taxable) => ({
  name: t("untaxed"),
  taxable,
  exempt: "0",
  collected: "0",
  refunded: "0",
  total: "0",
});

/** @param {ReportProps} props */
export function Taxes({ days }) {
  const load = useLoad(() => call("GET", "/orders/reports/taxes", { query: days }), [days.from, days.to]);
  return loaded(load, ({ taxes, untaxed, sales, returns, discounts, gift_cards_sold }) => [
    tiles({
      net_sales: money(sales),
      returns: money(returns),
      discounts: money(discounts),
      gift_cards_sold: money(gift_cards_sold),
    }),
    taxes.length === 0 && !Number(untaxed)
      ? h(Empty, { title: t("no_taxes") })
      : table({
          label: t("report_taxes"),
          rows: [
            ...taxes.map((tax) => ({ ...tax, name: taxName(tax) })),
            ...(Number(untaxed) ? [untaxedRow(untaxed)] : []),
          ],
          columns: [
            { title: t("tax"), cell: (row) => row.name },
            moneyColumn("taxable", (row) => row.taxable),
            moneyColumn("exempt", (row) => row.exempt, true),
            moneyColumn("collected", (row) => row.collected, true),
            moneyColumn("paid_back", (row) => row.refunded, true),
            moneyColumn("owed", (row) => row.total),
          ],
        }),
  ]);
}

/** @param {string} account Such as `sales` or `payments:CASH`. */
function accountName(account) {
  const [kind, ...rest] = account.split(":");
  const code = rest.join(":");
  const tax = kind === "tax" && shop()?.taxes.find((one) => one.code === code);
  const detail = kind === "payments" ? methodName(code) : tax ? nameOfTax(tax) : code;
  return hasText("reports", `account_${kind}`) ? t(`account_${kind}`, { detail }) : account;
}

/** @param {Schema<"JournalLine">[]} rows @returns {[string, string][]} The accounts in these rows, with their names. */
const accountsOf = (rows) => [...new Set(rows.map((row) => row.account))].sort().map((one) => [one, accountName(one)]);

/** A long journal of documents can be read only in pages. @param {string} per @returns {string | null} */
export const journalCursor = (per) => (per === "document" ? "start" : null);

/** @param {ReportProps} props */
export function Journal(props) {
  const { shop: settings } = useSession();
  const query = { ...props.days, per: /** @type {"day" | "document"} */ (props.option), include: props.include };
  async function load() {
    /** @type {Schema<"JournalLine">[][]} */
    const pages = [];
    let cursor = journalCursor(query.per);
    do {
      const page = await call("GET", "/orders/reports/journal", { query: { ...query, cursor }, timeoutMs: 60_000 });
      pages.push(page.lines);
      cursor = page.next;
    } while (cursor);
    return pages.flat();
  }
  /** @param {string} amount */
  const unlessZero = (amount) => (Number(amount) ? money(amount) : "");
  return useReport(props, load, (rows) => [
    tiles({ debit: money(total(rows, (row) => row.debit)), credit: money(total(rows, (row) => row.credit)) }),
    h(JournalTools, { query, accounts: accountsOf(rows) }),
    table({
      label: t("report_journal"),
      rows: rows.slice(0, MAX_JOURNAL_LINES),
      columns: [
        {
          title: t("day"),
          cell: (row) => h("div", { class: "named" }, date(row.date), row.booked_on && lateNote(row.booked_on)),
        },
        query.per === "document" && { title: t("document"), isWide: true, cell: (row) => row.document },
        {
          title: t("account"),
          cell: (row) => [exportedNumberOf(settings, row.account), accountName(row.account)].filter(Boolean).join(" "),
        },
        { title: t("debit"), isNumber: true, cell: (row) => unlessZero(row.debit) },
        { title: t("credit"), isNumber: true, cell: (row) => unlessZero(row.credit) },
      ],
    }),
    rows.length > MAX_JOURNAL_LINES && cutNote(MAX_JOURNAL_LINES),
  ]);
}

/** @param {ReportProps} props */
export function Closings({ option: till }) {
  const pages = usePages(
    async (cursor) => {
      const page = till ? await call("GET", "/tills/{till}/shifts", { path: { till }, query: { cursor } }) : null;
      return { rows: page?.shifts ?? [], next: page?.next };
    },
    [till],
  );
  const shifts = texts("shift");
  return pagedTable({
    label: t("report_closings"),
    pages,
    empty: h(Empty, { title: shifts("no_tills"), text: shifts("no_tills_text") }),
    columns: [
      {
        title: shifts("shift"),
        cell: ({ shift }) =>
          h("a", { href: href("reports", "closings", till, String(shift)) }, shifts("shift_number", { shift })),
      },
      { title: shifts("closed"), cell: (row) => (row.closed_at ? dateTime(row.closed_at) : shifts("still_open")) },
      { title: shifts("closed_by"), isWide: true, cell: (row) => signedBy(row.closed_by) },
      moneyColumn("net_sales", (row) => row.sales, true),
      { title: shifts("difference"), isNumber: true, cell: differenceMark },
    ],
  });
}

/** @param {{ till: string, shift: number }} path */
export function Closing({ till, shift }) {
  const load = useLoad(() => call("GET", "/tills/{till}/shifts/{shift}", { path: { till, shift } }), [till, shift]);
  return loaded(load, (report) => h(ShiftReport, { shift: report, reload: load.reload }));
}
