// What is low, due or flagged, by name. Each entry leads to where one acts on it.

import { CustomerName } from "../../shared/orders/labels.js";
import { splitPickup } from "../../shared/orders/pickup.js";
import { needsUpgrade } from "../../shared/upgrades.js";
import { call, Refused } from "../../ui/api.js";
import { dayAndMonth, money, timeOfDay } from "../../ui/formats.js";
import { chooseLocation, isChain, locationName, MAIN, ownLocations } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { LATE, readDebtors } from "../customers/debts.js";
import { nameOf } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";
import { partiesOf } from "../purchases/list.js";
import { total } from "../reports/parts.js";
import { explainFlag } from "../sales/flags.js";
import { named } from "../scope.js";
import { byUrgency } from "../stock/urgency.js";
import { card, MAX_ROWS, nothing, useFigures } from "./cards.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Scope } from "./cards.js" */
/** @typedef {{ name: ComponentChildren, address: string, note?: string, mark?: string[], onClick?: () => void }} Task `mark` is a text and its kind. */
/** @typedef {{ tasks: Task[], isPartial: boolean }} Tasks They are partial if the store has more than was read. */

const t = texts("home");

const PAGE = 100;

/** How many pages of low stock the card reads at each location. Beyond them, it says that it shows a part. */
const MAX_STOCK_PAGES = 10;

/** @param {string} empty The name of the sentence for no tasks. @returns {(found: Tasks) => ComponentChildren} */
const showTasks =
  (empty) =>
  ({ tasks, isPartial }) => {
    const entries = tasks
      .slice(0, MAX_ROWS)
      .map(({ name, address, note, mark, onClick }) =>
        h(
          "li",
          { key: address + note },
          h("a", { href: address, onClick }, name),
          h("span", { class: "soft small" }, note),
          mark && h("span", { class: `mark ${mark[1]}` }, mark[0]),
        ),
      );
    const count = tasks.length - MAX_ROWS;
    return [
      tasks.length > 0 ? h("ul", { class: "tasks" }, entries) : !isPartial && nothing(empty),
      (count > 0 || isPartial) && h("p", { class: "soft small" }, isPartial ? t("partial") : t("more", { count })),
    ];
  };

/** @param {Scope} scope */
const locationsOf = ({ location }) =>
  (isChain() ? ownLocations().map((one) => one.location) : [MAIN]).filter((one) => !location || one === location);

/** What was sold or promised, and is not there. A shop without a shortage has no such card. @param {Scope} props */
export function Shortages(props) {
  const load = useFigures(props, async () => {
    const shown = locationsOf(props);
    /** @type {Tasks} */
    const found = { tasks: [], isPartial: false };
    for (const location of shown) {
      const query = { short: true, limit: PAGE, location: named(location) };
      const { stocks, next } = await call("GET", "/stocks/reports/low-stock", { query });
      const tasks = stocks.map((line) => ({
        name: nameOf(line),
        address: href("stock", line.product_id),
        note: [t(line.sold_ahead ? "count_it" : "orders_wait"), shown.length > 1 && locationName(location)]
          .filter(Boolean)
          .join(" · "),
        mark: [texts("stock")("units_short", { units: showUnits(line.short, line) }), "bad"],
        onClick: () => chooseLocation(location),
      }));
      found.tasks.push(...tasks);
      found.isPartial ||= Boolean(next);
    }
    return found;
  });
  const isShown = load.error ? !needsUpgrade(load.error) : Boolean(load.data?.tasks.length);
  return isShown && card({ title: t("short"), address: href("stock"), load, show: showTasks("") });
}

/** @param {Scope} props */
export function LowStock(props) {
  const load = useFigures(props, async () => {
    const shown = locationsOf(props);
    const found = [];
    // One after the other, because the tills share the server.
    for (const one of shown) {
      found.push(await readLow(one));
    }
    const lines = found.flatMap((one) => one.lines).sort(byUrgency);
    const tasks = lines.map(({ location, ...line }) => ({
      name: nameOf(line),
      address: href("stock", line.product_id),
      note: shown.length > 1 ? locationName(location) : line.sku,
      mark: line.available > 0 ? [t("left", { units: showUnits(line.available, line) }), "warn"] : [t("out"), "bad"],
      onClick: () => chooseLocation(location),
    }));
    return { tasks, isPartial: found.some((one) => one.isPartial) };
  });
  return card({ title: t("low"), address: href("stock"), load, show: showTasks("nothing_low") });
}

/** A product that was never counted at a location is not running low there. @param {string} location */
async function readLow(location) {
  /** @type {Schema<"StockLine">[]} */
  const lines = [];
  let cursor = /** @type {string | null} */ (null);
  let requests = 0;
  do {
    const page = await readLowPage(location, cursor);
    lines.push(...page.stocks.filter((line) => line.counted));
    cursor = page.next;
  } while (cursor && ++requests < MAX_STOCK_PAGES);
  return { lines: lines.map((line) => ({ ...line, location })), isPartial: Boolean(cursor) };
}

/**
 * A server of version 1.1.0 refuses `counted`.
 * @param {string} location
 * @param {string | null} cursor
 * @returns {Promise<Schema<"StockLinePage">>}
 */
async function readLowPage(location, cursor) {
  const query = { cursor, limit: PAGE, location: named(location) };
  try {
    return await call("GET", "/stocks/reports/low-stock", { query: { ...query, counted: true } });
  } catch (error) {
    if (error instanceof Refused && error.problem.errors?.some(({ param }) => param === "counted")) {
      return call("GET", "/stocks/reports/low-stock", { query });
    }
    throw error;
  }
}

/** @param {Scope} props */
export function Due(props) {
  const load = useFigures(props, async () => {
    const query = { location: props.location, limit: PAGE };
    /** @param {"CONFIRMED" | "PAID"} status */
    const readOrders = (status) => call("GET", "/orders", { query: { ...query, status, sort: "oldest" } });
    const pages = await Promise.all([
      readOrders("CONFIRMED"),
      readOrders("PAID"),
      call("GET", "/purchase-orders", { query: { ...query, status: "SENT" } }),
      isChain() ? call("GET", "/transfers", { query: { ...query, status: "SENT" } }) : { transfers: [], next: null },
    ]);
    const [unpaid, paid, { purchase_orders }, { transfers }] = pages;
    const all = [
      ...[...unpaid.orders, ...paid.orders].map(({ order_id, number, pickup_at, location, waiting, ...order }) => ({
        name: [
          h(CustomerName, { id: order.user_id, name: order.customer_name }),
          " ",
          h("span", { class: "number" }, number),
        ],
        address: `${pageUrl("/counter")}${href("orders", order_id)}`,
        note: [waiting ? texts("orders")("waiting") : t("pickup"), isChain() && locationName(location)]
          .filter(Boolean)
          .join(" · "),
        when: pickup_at && Object.values(splitPickup(pickup_at, location)).join("T"),
      })),
      ...purchase_orders.map((order) => ({
        name: partiesOf(order),
        address: href("purchases", order.purchase_order_id),
        note: t("purchase", { number: order.number }),
        when: order.expected_on,
      })),
      ...transfers.map(({ transfer_id, number, from, to, expected_on }) => ({
        name: `${locationName(from)} → ${locationName(to)}`,
        address: href("transfers", transfer_id),
        note: t("transfer", { number }),
        when: expected_on,
      })),
    ].sort((one, other) => (one.when ?? "9").localeCompare(other.when ?? "9"));
    return {
      tasks: all.map((task) => ({ ...task, mark: task.when ? dueMark(task.when, props.day) : undefined })),
      isPartial: pages.some((page) => page.next),
    };
  });
  return card({ title: t("due"), load, show: showTasks("nothing_due") });
}

/** @param {string} when A day, or a day with a time. @param {string} today */
function dueMark(when, today) {
  const [day, time] = when.split("T");
  if (day === today) {
    return [time ? timeOfDay(time) : t("today"), "warn"];
  }
  return day < today ? [t("late"), "bad"] : [dayAndMonth(day), ""];
}

/** @param {Scope} props */
export function Flagged(props) {
  const load = useFigures(props, async () => {
    const query = { location: props.location, limit: MAX_ROWS + 1 };
    const { orders, next } = await call("GET", "/sales/flagged", { query });
    const tasks = orders.map((order) => ({
      name: `${order.number} · ${money(order.total, order.currency)}`,
      address: href("sales", order.order_id),
      note: order.flags[0] && explainFlag(order, order.flags[0]),
    }));
    return { tasks, isPartial: Boolean(next) };
  });
  return card({ title: t("to_review"), address: href("sales", "flagged"), load, show: showTasks("nothing_flagged") });
}

/** Who owes most. A shop without debts has no such card. @param {Scope} props */
export function Debtors(props) {
  const accounts = texts("accounts");
  // The report reads every card, so it is not repeated in each round.
  const load = useFigures({ ...props, scope: undefined, round: 0 }, async () => {
    const debtors = (await readDebtors()).filter(({ debt }) => Number(debt) > 0);
    const tasks = debtors
      .sort((one, other) => Number(other.debt) - Number(one.debt))
      .map((one) => {
        const late = total(LATE, (age) => one[age]);
        return {
          name: one.name ?? accounts("erased"),
          address: href("customers", one.name ? one.user_id : "debts"),
          note: money(one.debt),
          mark: Number(late) > 0 ? [t("overdue", { amount: money(late) }), "bad"] : undefined,
        };
      });
    return { tasks, isPartial: false, owed: total(debtors, (one) => one.debt) };
  });
  const title = load.data ? t("owed", { amount: money(load.data.owed) }) : accounts("debts");
  const isShown = Boolean(load.error || load.data?.tasks.length);
  return isShown && card({ title, address: href("customers", "debts"), load, show: showTasks("") });
}
