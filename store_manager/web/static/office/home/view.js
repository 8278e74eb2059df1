// Where the back office begins: the first steps of a new shop, then today's sales and what needs attention.

import { call } from "../../ui/api.js";
import { money, today } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { currentLocation, isChain, locationName } from "../../ui/locations.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { may, session, shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { named, useScope } from "../scope.js";
import { Section } from "../section.js";
import { judgeBackup, judgeDisk, judgeNodes, judgeSchedule, judgeSelling } from "../state/findings.js";
import { FirstSteps } from "./first-steps.js";

/** @import { Operation } from "../../ui/schema.js" */
/** @typedef {{ text: string, link: string, address: string }} Task */

const t = texts("home");
const state = texts("state");
const restore = texts("restore");

/** What may need attention, each with the operation that finds it. @type {[Operation, (location?: string) => Promise<Task[]>][]} */
const CHECKS = [
  [
    "report_restore",
    async () => {
      const report = (await call("GET", "/restore")).restored_at && (await call("GET", "/restore/report"));
      const isOpen = report && (report.waiting > 0 || report.tills.some((till) => till.is_awaited));
      return isOpen ? [{ text: restore("task"), link: restore("title"), address: href("restore") }] : [];
    },
  ],
  [
    "list_flagged_sales",
    async (location) => {
      const { orders } = await call("GET", "/sales/flagged", { query: { limit: 1, location } });
      return orders.map(() => task("flagged", href("sales", "flagged")));
    },
  ],
  [
    "report_low_stock",
    async () => {
      const location = currentLocation();
      const { stocks } = await call("GET", "/stocks/reports/low-stock", {
        query: { limit: 1, location: named(location) },
      });
      return stocks.map(() =>
        task(isChain() ? "low_stock_at" : "low_stock", href("stock"), { location: locationName(location) }),
      );
    },
  ],
  [
    "list_staff",
    async () => {
      if (!session()?.name) {
        return [task("open", pageUrl("/sign-in"))];
      }
      const { staff } = await call("GET", "/staff");
      const me = staff.find((one) => one.staff_id === session()?.staff_id);
      return [
        ...staff.filter((one) => one.is_locked).map(({ name }) => task("locked", href("staff"), { name })),
        ...(me?.role === "owner" && !me.has_recovery_code ? [task("no_code", href("staff"))] : []),
        ...(staff.some((one) => one.has_pin) ? [] : [task("no_staff", href("staff"))]),
      ];
    },
  ],
  [
    "get_health",
    async () => {
      const health = await call("GET", "/health");
      return [
        judgeSelling(health),
        ...judgeDisk(health),
        judgeNodes(health),
        judgeBackup(health),
        ...judgeSchedule(health),
      ]
        .filter(({ kind }) => kind !== "good")
        .map(({ text, values }) => ({ text: state(text, values), link: state("title"), address: href("state") }));
    },
  ],
];

/** @param {string} name @param {string} address @param {Record<string, string>} [values] @returns {Task} */
const task = (name, address, values) => ({ text: t(name, values), link: t(`${name}_link`), address });

export function View() {
  const { scope, location, select } = useScope();
  return [
    h(Heading, { title: shop()?.name || t("welcome") }),
    may("change_shop") && h(FirstSteps, null),
    select,
    h(Today, { scope }),
    h(Attention, { location }),
  ];
}

/** @param {{ scope?: string }} props */
function Today({ scope }) {
  const report = useLoad(
    () => call("GET", "/orders/reports/sales-by-day", { query: { from: today(), to: today(), location: scope } }),
    [scope],
  );
  return h(
    Section,
    {
      title: t("today"),
      buttons: [
        isChain() &&
          may("report_locations") &&
          h("a", { href: href("reports", "locations") }, texts("reports")("report_locations")),
        h("a", { href: href("reports") }, t("reports")),
      ],
    },
    loaded(report, ({ days: [day] }) =>
      day?.orders
        ? h("p", null, h("strong", { class: "figure" }, money(day.revenue)), " ", t("sales", { count: day.orders }))
        : h("p", { class: "soft" }, t("no_sales")),
    ),
  );
}

/** @param {{ location?: string }} props */
function Attention({ location }) {
  const tasks = useLoad(async () => {
    const found = await Promise.all(CHECKS.filter(([operation]) => may(operation)).map(([, check]) => check(location)));
    return found.flat();
  }, [location]);
  return h(
    Section,
    { title: t("attention") },
    loaded(tasks, (found) =>
      found.length
        ? found.map(({ text, link, address }) =>
            h(Notice, { kind: "warn" }, text, " ", h("a", { href: address }, link)),
          )
        : h("p", { class: "soft" }, t("all_well")),
    ),
  );
}
