// The list of sales: those of a period, or those that a search finds.

import { orderList, useOrders } from "../../shared/orders/list.js";
import { daysOf, isDay, periodNamed, readPeriod } from "../../shared/orders/period.js";
import { PeriodChip } from "../../shared/orders/period-chip.js";
import { USUAL_PERIOD, useOrderSearch } from "../../shared/orders/search.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call, download } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { useLoad } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { useScope } from "../scope.js";

/** @import { OrderQuery } from "../../shared/orders/list.js" */

const t = texts("sales");
const orders = texts("orders");

const STATUSES = ["CONFIRMED", "PAID", "FULFILLED", "CANCELLED"];
const MAX_COUNTED_FLAGS = 20;

/** Reports link to one `day`. `within` is the period of a search for an amount or a product. */
const FIELDS = {
  search: "",
  period: "today",
  day: "",
  within: USUAL_PERIOD,
  status: ["", ...STATUSES],
  location: "",
  sort: ["-time", "time"],
};

export function Sales() {
  const state = useListState(FIELDS);
  const { words, values } = state;
  const { location, chip: locationChip } = useScope(state);
  const status = /** @type {OrderQuery["status"]} */ (values.status);
  const period = isDay(values.day) ? `${values.day}..${values.day}` : values.period;
  const days = daysOf(readPeriod(period, "") ?? periodNamed(FIELDS.period));
  // Somebody who types a number or a name does not know the day or the shop.
  /** @type {OrderQuery} */
  const query = words
    ? { status, search: words }
    : { status, ...days, location, sort: values.sort === "time" ? "oldest" : "newest" };
  const ofPeriod = useOrders(words ? null : query);
  const found = useOrderSearch(words, state.bind("within"), status);

  const save = () => download("/orders", query, `${t("title")} ${words || `${days.from} ${days.to}`}.csv`);
  const periodChip = h(PeriodChip, {
    value: period,
    initial: FIELDS.period,
    onChange: (chosen) => state.change({ period: chosen, day: "" }),
  });
  const statuses = [["", t("any_status")], ...STATUSES.map((one) => [one, orders(`status_${one}`)])];
  const none = { title: t("none"), text: t("none_text") };
  return [
    h(
      Heading,
      { title: t("title") },
      h(
        ActionMenu,
        { name: texts("list")("actions") },
        !words && h(Action, { run: save }, t("export")),
        found.isNamed && h(Action, { run: save }, t("export_found", { text: words })),
      ),
    ),
    h(FlaggedLink, { location }),
    orderList({
      label: t("title"),
      state,
      search: orders("find"),
      chips: [
        words ? found.chip : periodChip,
        h(Chip, { label: t("status"), options: statuses, ...state.bind("status") }),
        !words && locationChip,
      ],
      query,
      rows: words ? found.rows : ofPeriod,
      linkTo: (orderId) => href("sales", orderId),
      summary: words && found.summary,
      empty: h(Empty, none),
      noMatch: words ? found.noMatch : none,
    }),
  ];
}

/** Says how many offline sales wait for a manager. @param {{ location?: string }} props */
function FlaggedLink({ location }) {
  const query = { limit: MAX_COUNTED_FLAGS, location };
  const { data } = useLoad(
    async () => (may("list_flagged_sales") ? call("GET", "/sales/flagged", { query }) : undefined),
    [location],
  );
  const count = data?.orders.length;
  return (
    Boolean(count) &&
    h(
      "a",
      { class: "to-check", href: href("sales", "flagged") },
      icon("warning"),
      t(data?.next ? "to_check_at_least" : "to_check", { count }),
    )
  );
}
