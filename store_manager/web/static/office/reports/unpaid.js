// The unpaid orders of a period, which Home shows apart from its revenue.

import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { earlierQuery, total } from "./parts.js";
import { readDays, readSales } from "./sales-figures.js";

/** @import { Days, Span } from "./parts.js" */
/** @typedef {{ orders: number, revenue: string, hasEarlier: boolean }} Unpaid `hasEarlier` is about the period to compare with. */

const t = texts("home");

/**
 * Read the paid sales, and the unpaid orders beside them.
 * @param {Span} span @param {boolean} isByHour
 * @returns {Promise<import("./sales-figures.js").Sales & { unpaid?: Unpaid }>}
 */
export async function readPaidSales(span, isByHour) {
  const earlier = earlierQuery(span);
  const [sales, days, daysBefore] = await Promise.all([
    readSales(span, isByHour, true),
    readDays({ ...span.days, paid: false }),
    earlier ? readDays({ ...earlier, paid: false }) : [],
  ]);
  const orders = days.reduce((count, day) => count + day.orders, 0);
  const revenue = total(days, (day) => day.revenue);
  return { ...sales, unpaid: { orders, revenue, hasEarlier: daysBefore.length > 0 } };
}

/** @param {Days} days @param {Unpaid} [unpaid] */
export function unpaidCard({ from, to, location }, unpaid) {
  if (!unpaid?.orders) {
    return unpaid?.hasEarlier && h("p", { class: "soft small" }, t("unpaid_earlier"));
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
