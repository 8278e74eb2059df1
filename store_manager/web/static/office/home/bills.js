// The suppliers' bills that are overdue, or due within a week.

import { call } from "../../ui/api.js";
import { money, today } from "../../ui/formats.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { billName, billTotal, billUrl, mayBill, stateOf } from "../bills/parts.js";

const t = texts("bills");

const DAYS_AHEAD = 7;

/** @returns {Promise<import("./tasks.js").Task | null>} */
export async function readDueBills() {
  if (!mayBill("list_open_bills")) {
    return null;
  }
  const { bills, owed, overdue } = await call("GET", "/bills", { query: { due_until: today(DAYS_AHEAD), limit: 100 } });
  const first = bills.find((bill) => bill.kind === "BILL");
  if (!first) {
    return null;
  }
  const isLate = Number(overdue) > 0;
  return {
    title: Number(owed) > 0 ? t("due_soon", { amount: money(String(owed)) }) : t("to_pay"),
    hint: isLate ? t("overdue_amount", { amount: money(String(overdue)) }) : stateOf(first)[0],
    tone: isLate ? "bad" : undefined,
    entries: bills.map((bill) => ({
      name: bill.supplier_name,
      address: billUrl(bill),
      note: `${billName(bill)} · ${billTotal(bill)}`,
      mark: stateOf(bill),
    })),
    all: href("suppliers", "bills"),
  };
}
