// The history of sales, and the offline sales that wait for a manager.

import { OrderList } from "../../shared/orders/list.js";
import { daysOf, PeriodFields, periodNamed } from "../../shared/orders/period.js";
import { OrderSearch } from "../../shared/orders/search.js";
import { call, download } from "../../ui/api.js";
import { SearchField } from "../../ui/form.js";
import { Heading } from "../../ui/heading.js";
import { useDebounced, useLoad } from "../../ui/loading.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { useScope } from "../scope.js";
import { FlaggedSales } from "./flags.js";
import { Sale } from "./sale.js";

/** @import { OrderQuery } from "../../shared/orders/list.js" */
/** @import { Period } from "../../shared/orders/period.js" */
/** @import { Route } from "../../ui/routes.js" */
/** @typedef {{ period: Period, status: string, search: string }} Filters */

const t = texts("sales");

const STATUSES = ["CONFIRMED", "PAID", "FULFILLED", "CANCELLED"];

/** @param {Route} route */
export function View({ parts: [id], query }) {
  const day = query.get("day");
  const [filters, setFilters] = useState({
    period: day ? { name: "other", from: day, to: day } : periodNamed("today"),
    status: "",
    search: "",
  });
  if (id === "flagged") {
    return h(FlaggedSales, null);
  }
  return id
    ? h(Sale, { key: id, id })
    : h(History, { filters, onChange: (some) => setFilters({ ...filters, ...some }) });
}

/** @param {{ filters: Filters, onChange: (some: Partial<Filters>) => void }} props */
function History({ filters: { period, status, search }, onChange }) {
  const typed = useDebounced(search.trim(), 400);
  const words = /[\p{L}\p{N}]/u.test(typed) ? typed : "";
  const days = daysOf(period);
  const { location, select } = useScope();
  // Somebody who types a number or a name does not know the day or the shop.
  const query = /** @type {OrderQuery} */ ({ status, ...(words ? { search: words } : { ...days, location }) });
  const linkTo = (/** @type {string} */ orderId) => href("sales", orderId);
  const flagged = useLoad(
    async () =>
      may("list_flagged_sales") ? (await call("GET", "/sales/flagged", { query: { limit: 1, location } })).orders : [],
    [location],
  );
  const filename = `${t("title")} ${words || `${days.from} ${days.to}`}.csv`;
  const save = h(Action, { class: "quiet", run: () => download("/orders", query, filename) }, t("export"));
  const statuses = [["", t("any_status")], ...STATUSES.map((one) => [one, texts("orders")(`status_${one}`)])];
  return [
    h(Heading, { title: t("title") }, !words && save),
    Boolean(flagged.data?.length) &&
      h(
        Notice,
        { kind: "warn" },
        t("flagged_wait"),
        " ",
        h("a", { href: href("sales", "flagged") }, t("flagged_link")),
      ),
    h(
      "div",
      { class: "toolbar" },
      h(SearchField, { label: texts("orders")("find"), value: search, onInput: (text) => onChange({ search: text }) }),
      !words && select,
      !words && h(PeriodFields, { period, onChange: (chosen) => onChange({ period: chosen }) }),
      h(Select, { label: t("status"), value: status, options: statuses, onChange: (one) => onChange({ status: one }) }),
    ),
    words
      ? h(OrderSearch, { key: words, text: words, status: query.status, linkTo, tools: save })
      : h(OrderList, { label: t("title"), query, linkTo, empty: h(Empty, { title: t("none"), text: t("none_text") }) }),
  ];
}
