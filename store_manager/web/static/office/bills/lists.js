// The bills of one supplier, and those of all suppliers that are to be paid.

import { call } from "../../ui/api.js";
import { date, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { nothing, useFirstRows } from "../record-lists.js";
import { billName, billTotal, billUrl, mark, stateOf } from "./parts.js";

/** @import { Column } from "../../ui/list/list.js" */
/** @import { Bill } from "./parts.js" */

const t = texts("bills");

/** @type {Column<Bill>[]} */
const STATE_AND_TOTAL = [
  { title: t("state"), place: "mark", cell: (bill) => mark(stateOf(bill)) },
  { title: t("total"), place: "figure", isNumber: true, cell: billTotal },
];

/** @param {{ supplierId: string }} props */
export function BillList({ supplierId }) {
  const pages = usePages(
    async (cursor) => {
      const options = { path: { supplier_id: supplierId }, query: { cursor, limit: 25 } };
      const { bills, next } = await call("GET", "/suppliers/{supplier_id}/bills", options);
      return { rows: bills, next };
    },
    [supplierId],
  );
  return list({
    label: t("title"),
    rows: useFirstRows(pages),
    keyOf: (bill) => String(bill.bill_id),
    linkTo: billUrl,
    empty: nothing(t("none")),
    columns: [
      { title: t("number"), isLong: true, cell: billName, note: (bill) => date(bill.dated_on) },
      ...STATE_AND_TOTAL,
    ],
  });
}

export function OpenBills() {
  const [summary, setSummary] = useState("");
  const pages = usePages(async (cursor) => {
    const { bills, next, owed, overdue } = await call("GET", "/bills", { query: { cursor, limit: 50 } });
    const late = Number(overdue) > 0 && t("overdue_amount", { amount: money(String(overdue)) });
    setSummary([t("owed", { amount: money(String(owed)) }), late].filter(Boolean).join(" · "));
    return { rows: bills, next };
  }, []);
  return [
    h(Heading, { title: t("to_pay"), back: [href("suppliers"), texts("suppliers")("title")] }),
    list({
      label: t("to_pay"),
      rows: pages,
      keyOf: (bill) => String(bill.bill_id),
      linkTo: billUrl,
      summary,
      empty: h(Empty, { title: t("none_open"), text: t("none_open_text") }),
      columns: [
        { title: texts("purchases")("supplier"), isLong: true, cell: (bill) => bill.supplier_name },
        { title: t("number"), place: "note", isLong: true, cell: billName },
        { title: t("due_on"), cell: (bill) => h("span", { class: "number" }, date(String(bill.due_on))) },
        ...STATE_AND_TOTAL,
      ],
    }),
  ];
}
