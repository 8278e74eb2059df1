// Who has bought a product, for a recall: the latest buyers on its page, and those of a period as a list to print.

import { phoneLink } from "../../shared/orders/contact.js";
import { daysOf, readPeriod } from "../../shared/orders/period.js";
import { PeriodChip } from "../../shared/orders/period-chip.js";
import { call, download } from "../../ui/api.js";
import { date, dayRange } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { isChain, isLimited, locationName } from "../../ui/locations.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useLayoutEffect, useMemo } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { nameOf } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";
import { loadedRecord, mailLink } from "../record.js";
import { partOf } from "../record-lists.js";
import { named } from "../scope.js";
import { Section } from "../section.js";
import { rowsByCustomer } from "./buyer-rows.js";

/** @import { Period } from "../../shared/orders/period.js" */
/** @import { Schema } from "../../ui/api.js" */
/** @import { Column } from "../../ui/list/list.js" */
/** @import { Product } from "../goods/catalogue.js" */
/** @import { BuyerRow } from "./buyer-rows.js" */

const t = texts("buyers");

const ON_CARD = 5;
const FIRST_PERIOD = "days30";

export const maySeeBuyers = () => may("list_buyers") && may("list_users") && may("list_orders");

/** A pack's buyers are those of its base product. @param {Product} product */
export function buyersAddress({ product_id, pack_of }) {
  return maySeeBuyers() && href("products", pack_of ?? product_id, "buyers");
}

/** @param {import("../../ui/preact.js").ComponentChildren} item @param {number} index */
const withComma = (item, index) => [index > 0 && ", ", item];

/** @param {boolean} isWhole With all columns. @returns {(Column<BuyerRow> | false)[]} */
const columnsOf = (isWhole) => [
  { title: texts("customers")("customer"), isLong: true, cell: (buyer) => buyer.name },
  {
    title: t("contact"),
    place: "note",
    cell: ({ phone, email }) => (phone ? h("span", { class: "number" }, phoneLink(phone)) : mailLink(email)),
  },
  { title: t("day"), place: "mark", cell: (buyer) => h("span", { class: "number" }, date(buyer.at)) },
  isWhole &&
    isChain() && {
      title: texts("ui")("location"),
      cell: ({ sales }) => [...new Set(sales.map((sale) => locationName(sale.location)))].join(", "),
    },
  isWhole && {
    title: t("sale"),
    place: "note",
    brief: ({ sales }) => sales.map((sale) => h("span", { class: "number" }, sale.order_number)).flatMap(withComma),
    cell: ({ sales }) =>
      sales
        .map((sale) => h("a", { class: "number sale-of-buyer", href: href("sales", sale.order_id) }, sale.order_number))
        .flatMap(withComma),
  },
  {
    title: texts("records")("quantity"),
    isNumber: true,
    place: "figure",
    cell: ({ quantity, unit }) =>
      unit ? showUnits(quantity, /** @type {Product} */ ({ unit })) : texts("records")("pieces", { count: quantity }),
  },
];

/** @type {{ keyOf: (buyer: BuyerRow) => string, linkTo: (buyer: BuyerRow) => string }} */
const ROWS = { keyOf: (buyer) => buyer.order_id, linkTo: (buyer) => href("customers", buyer.user_id) };

/** Draws nothing unless one of the latest sales has a customer. @param {{ product: Product, location: string }} props */
export function RecentBuyers({ product, location }) {
  const query = { product_id: product.product_id, location: named(location), limit: ON_CARD };
  const load = useLoad(() => call("GET", "/users/buyers", { query }), [location]);
  return (
    Boolean(load.error || load.data?.buyers.length) &&
    h(
      Section,
      { title: t("recent"), buttons: linkButton(String(buyersAddress(product)), t("all")) },
      list({
        label: t("recent"),
        rows: partOf(load, (page) => page.buyers.map((sale) => ({ ...sale, sales: [sale] }))),
        empty: null,
        columns: columnsOf(false),
        ...ROWS,
      }),
    )
  );
}

/**
 * Read all buyers, newest first. A printed list must not lack a page.
 * @param {Record<string, unknown>} query @param {{ isLeft: boolean }} reading
 */
async function readAll(query, reading) {
  /** @type {Schema<"BuyerPage">[]} */
  const pages = [];
  do {
    pages.push(await call("GET", "/users/buyers", { query: { ...query, limit: 100, cursor: pages.at(-1)?.next } }));
  } while (pages.at(-1)?.next && !reading.isLeft);
  return {
    buyers: pages.flatMap((page) => page.buyers).sort((one, other) => other.at.localeCompare(one.at)),
    unnamed: pages.reduce((sum, page) => sum + page.without_customer, 0),
  };
}

/** An archived product can't be read, so its address brings its name along. @param {{ productId: string, archivedName: string | null }} props */
export function Buyers({ productId, archivedName }) {
  const products = texts("products");
  const load = useLoad(async () => {
    if (archivedName) {
      return { name: archivedName, back: [href("products", "retired"), products("retired")] };
    }
    const name = nameOf(await call("GET", "/products/{product_id}", { path: { product_id: productId } }));
    return { name, back: [href("products", productId), name] };
  }, []);
  return loadedRecord(load, [href("products"), products("title")], (found) => h(BuyerList, { productId, ...found }));
}

/** @param {{ productId: string, name: string, back: string[] }} props */
function BuyerList({ productId, name, back }) {
  const state = useListState({ period: FIRST_PERIOD });
  const days = daysOf(/** @type {Period} */ (readPeriod(state.values.period, FIRST_PERIOD)));
  const query = { product_id: productId, ...days };
  const reading = useMemo(() => ({ isLeft: false }), [days.from, days.to]);
  useLayoutEffect(() => () => void Object.assign(reading, { isLeft: true }), [reading]);
  const load = useLoad(() => readAll(query, reading), [reading]);
  const title = t("title", { name });
  const { buyers = [], unnamed = 0 } = load.data ?? {};
  const counts = [t("named", { count: buyers.length }), t("unnamed", { count: unnamed })].join(" · ");
  const note = [dayRange(days), isLimited() && texts("records")("only_own_locations")].filter(Boolean).join(" · ");
  return [
    h(
      Heading,
      { title, note, back },
      buyers.length > 0 && [
        h(Action, { run: () => download("/users/buyers", query, `${title}.csv`), class: "quiet" }, t("save")),
        h("button", { type: "button", onClick: () => print() }, t("print")),
      ],
    ),
    list({
      label: t("buyers"),
      chips: h(PeriodChip, state.bind("period")),
      rows: partOf(load, (all) => rowsByCustomer(all.buyers)),
      isWhole: true,
      wraps: true,
      summary: counts,
      empty: h(Empty, { title: t("none"), text: `${counts}. ${t("none_text")}` }),
      columns: columnsOf(true),
      ...ROWS,
    }),
  ];
}
