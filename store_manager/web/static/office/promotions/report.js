// What each promotion has sold and cost in a period.

import { daysOf, PeriodFields, periodNamed } from "../../shared/orders/period.js";
import { call, download } from "../../ui/api.js";
import { money, number } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { useScope } from "../scope.js";
import { Section } from "../section.js";

const t = texts("promotions");

const PATH = "/orders/reports/promotions";

export function Report() {
  const [period, setPeriod] = useState(() => periodNamed("days30"));
  const { scope, select } = useScope();
  const query = { ...daysOf(period), location: scope };
  const load = useLoad(() => call("GET", PATH, { query, timeoutMs: 60000 }), Object.values(query));
  const save = () => download(PATH, query, `${t("title")} ${query.from} ${query.to}.csv`);
  return h(
    Section,
    { title: t("report"), buttons: h(Action, { run: save, class: "quiet" }, t("export")) },
    h("div", { class: "toolbar report-choices" }, h(PeriodFields, { period, onChange: setPeriod }), select),
    loaded(load, ({ promotions }) =>
      promotions.length === 0
        ? h("p", { class: "soft" }, t("unused"))
        : [
            table({
              label: t("report_table"),
              rows: promotions,
              columns: [
                { title: t("promotion"), cell: (one) => one.name },
                { title: t("orders"), isNumber: true, isWide: true, cell: (one) => number(one.orders) },
                { title: t("units"), isNumber: true, isWide: true, cell: (one) => number(one.units) },
                { title: t("sales"), isNumber: true, cell: (one) => money(one.sales) },
                { title: t("cost"), isNumber: true, cell: (one) => money(one.cost) },
              ],
            }),
            h("p", { class: "soft small" }, t("report_hint")),
          ],
    ),
  );
}
