// What each promotion has sold and cost in a period.

import { daysOf, periodNamed, readPeriod } from "../../shared/orders/period.js";
import { PeriodChip } from "../../shared/orders/period-chip.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call, download } from "../../ui/api.js";
import { money, number } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { useScope } from "../scope.js";
import { Section } from "../section.js";

/** @import { Days } from "../reports/parts.js" */

const t = texts("promotions");

const PATH = "/orders/reports/promotions";
const FIRST_PERIOD = "days30";

/** @param {Days} query */
const read = async (query) => (await call("GET", PATH, { query, timeoutMs: 60000 })).promotions;

/** @param {Awaited<ReturnType<typeof read>>} rows */
const draw = (rows) =>
  table({
    label: t("report_table"),
    rows,
    columns: [
      { title: t("promotion"), cell: (one) => one.name },
      { title: t("orders"), isNumber: true, isWide: true, cell: (one) => number(one.orders) },
      { title: t("units"), isNumber: true, isWide: true, cell: (one) => number(one.units) },
      { title: t("sales"), isNumber: true, cell: (one) => money(one.sales) },
      { title: t("cost"), isNumber: true, cell: (one) => money(one.cost) },
    ],
  });

/** Under the list of promotions. */
export function Report() {
  const [period, setPeriod] = useState(FIRST_PERIOD);
  const { scope, chip } = useScope();
  const query = { ...daysOf(readPeriod(period, FIRST_PERIOD) ?? periodNamed(FIRST_PERIOD)), location: scope };
  const load = useLoad(() => read(query), Object.values(query));
  const save = () => download(PATH, query, `${t("title")} ${query.from} ${query.to}.csv`);
  const periodChip = h(PeriodChip, { value: period, initial: FIRST_PERIOD, onChange: setPeriod });
  const menu = h(ActionMenu, { name: texts("list")("actions") }, h(Action, { run: save }, t("export")));
  return h(
    Section,
    {
      title: t("report"),
      class: "promotion-report",
      buttons: [h("div", { class: "list-chips" }, periodChip, chip), menu],
    },
    loaded(load, (rows) =>
      rows.length === 0
        ? h("p", { class: "soft" }, t("unused"))
        : [draw(rows), h("p", { class: "soft small" }, texts("reports")("about_promotions"))],
    ),
  );
}
