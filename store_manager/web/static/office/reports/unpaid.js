// The unpaid orders of a period, which Home and the overview show apart from the revenue.

import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { total } from "./parts.js";
import { readDays, readSales } from "./sales-figures.js";

/** @import { Days, Span } from "./parts.js" */
/** @typedef {{ orders: number, revenue: string }} Unpaid */

const t = texts("home");

/** Read the sales, and the unpaid orders beside them. @param {Span} span @param {boolean} isByHour */
export async function readSalesAndUnpaid(span, isByHour) {
  const [sales, days] = await Promise.all([readSales(span, isByHour), readDays({ ...span.days, paid: false })]);
  const orders = days.reduce((count, day) => count + day.orders, 0);
  const revenue = total(days, (day) => day.revenue);
  return { ...sales, unpaid: { orders, revenue } };
}

/** @param {Days} days @param {Unpaid} [unpaid] */
export function unpaidCard({ from, to, location }, unpaid) {
  if (!unpaid?.orders) {
    return null;
  }
  const title = t("unpaid", { count: unpaid.orders });
  const filters = new URLSearchParams({ status: "CONFIRMED", period: `${from}..${to}`, ...(location && { location }) });
  return h(
    "div",
    { class: "card unpaid-orders" },
    h(
      "p",
      null,
      may("list_orders") ? h("a", { href: `${href("sales")}?${filters}`, class: "leads-on" }, title) : title,
    ),
    h("p", { class: "number" }, t("before_tax", { amount: money(unpaid.revenue) })),
    h("p", { class: "soft small" }, t("unpaid_text")),
  );
}
