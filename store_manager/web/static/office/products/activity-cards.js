// The cards of a product that tell of its sales, its open orders, what is on order, and its variants.

import { byOptions } from "../../shared/sizes.js";
import { call, serverNow } from "../../ui/api.js";
import { date } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { isChain, isLimited, locationName } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { stageMark } from "../consignments/parts.js";
import { listAll } from "../goods/catalogue.js";
import { showPrice, showUnits } from "../goods/units.js";
import { nothing, orderRows, partOf, useFirstRows } from "../record-lists.js";
import { named } from "../scope.js";
import { Section } from "../section.js";
import { PAGE_SIZE, readOpenOrders, readPurchases, readSalesFromOrders, readSalesFromStock } from "./activity.js";

/** @import { Load } from "../../ui/loading.js" */
/** @import { Product } from "../goods/catalogue.js" */
/** @import { OrderedUnits, Reading, Sold } from "./activity.js" */
/** @import { Figure } from "./figures.js" */
/** @typedef {Reading<OrderedUnits> & { sold?: Sold }} Sales */

const t = texts("records");

/** A pack takes its units from the stock of another product. @param {Product} product */
export const hasOwnStock = (product) => product.tracked !== false && !product.pack_of;

/** Load a product's latest sales at a location, as far as the role may. @param {Product} product @param {string} location @returns {Load<Sales>} */
export const useSales = (product, location) =>
  useLoad(async () => {
    if (hasOwnStock(product) && may("list_movements")) {
      return readSalesFromStock(product.product_id, named(location), serverNow(), may("list_orders"));
    }
    return may("list_orders")
      ? readSalesFromOrders(product.product_id, named(location))
      : { rows: [], isComplete: true };
  }, [location, hasOwnStock(product)]);

/** A row has no title above its figure, so pieces are named too. @param {number} units @param {Product} product */
const withUnit = (units, product) => (product.unit ? showUnits(units, product) : t("pieces", { count: units }));

/** Tell whether a reading has rows, or may have missed some. @param {Load<Reading<unknown>>} load */
const hasNews = ({ data, error }) => Boolean(error || data?.rows.length || data?.isComplete === false);

/** Says that a card has looked only at a part. @param {{ isComplete: boolean } | undefined} reading @param {string} text */
const caveat = (reading, text) => reading?.isComplete === false && h("p", { class: "soft small" }, text);

/** Return a title with the units of all rows, unless there may be further rows. @param {string} title @param {Reading<{ units: number }> | undefined} reading @param {Product} product */
function withTotal(title, reading, product) {
  const units = reading?.isComplete ? reading.rows.reduce((sum, row) => sum + row.units, 0) : 0;
  return units ? [title, " ", h("span", { class: "mark" }, showUnits(units, product))] : title;
}

/** @param {{ product: Product, sales: Load<Sales> }} props */
export function RecentSales({ product, sales }) {
  const rows = useFirstRows(partOf(sales, (reading) => reading.rows));
  return h(
    Section,
    { title: t("recent_sales") },
    orderRows({
      label: t("recent_sales"),
      rows,
      figureTitle: t("quantity"),
      figureOf: ({ units }) => withUnit(units, product),
      empty: nothing(t("no_recent_sales")),
    }),
    caveat(sales.data, t("only_latest_sales", { count: PAGE_SIZE })),
  );
}

/** Draws nothing while no order waits for the product. @param {{ product: Product }} props */
export function OpenOrders({ product }) {
  const { product_id } = product;
  const load = useLoad(async () => {
    if (hasOwnStock(product) && may("list_stock_locations")) {
      const { stocks } = await call("GET", "/stocks/{product_id}/locations", { path: { product_id } });
      if (stocks.every((stock) => !stock.reserved && !stock.short)) {
        return { rows: [], isComplete: true };
      }
    }
    return readOpenOrders(product_id);
  }, []);
  const rows = useFirstRows(partOf(load, (reading) => reading.rows));
  return (
    hasNews(load) &&
    h(
      Section,
      { title: withTotal(t("open_orders"), load.data, product), note: isLimited() && t("only_own_locations") },
      orderRows({
        label: t("open_orders"),
        rows,
        figureTitle: t("quantity"),
        figureOf: ({ units }) => withUnit(units, product),
        empty: null,
      }),
      caveat(load.data, t("only_newest_orders")),
    )
  );
}

/** Draws nothing while nothing is on order. A draft is listed, but its units are not on order yet. @param {{ product: Product }} props */
export function OnOrder({ product }) {
  const load = useLoad(() => readPurchases(product.product_id), []);
  const rows = useFirstRows(partOf(load, (reading) => reading.rows));
  const ordered = load.data && { ...load.data, rows: load.data.rows.filter(({ order }) => order.status === "SENT") };
  const purchases = texts("purchases");
  return (
    hasNews(load) &&
    h(
      Section,
      { title: withTotal(t("on_order"), ordered, product) },
      list({
        label: t("on_order"),
        rows,
        empty: null,
        keyOf: ({ order }) => order.purchase_order_id,
        linkTo: ({ order }) => href("purchases", order.purchase_order_id),
        columns: [
          { title: purchases("supplier"), isLong: true, cell: ({ order }) => order.supplier_name },
          {
            title: texts("consignments")("expected_on"),
            place: "note",
            cell: ({ order }) => (order.expected_on ? date(order.expected_on) : order.number),
          },
          isChain() && {
            title: purchases("deliver_to"),
            place: "note",
            cell: ({ order }) => locationName(order.location),
          },
          { title: texts("consignments")("status"), place: "mark", cell: ({ order }) => stageMark("purchases", order) },
          { title: t("quantity"), isNumber: true, place: "figure", cell: ({ units }) => withUnit(units, product) },
        ],
      }),
      caveat(load.data, t("only_newest_orders")),
    )
  );
}

/** @param {{ product: Product, priceOf: Figure }} props */
export function Variants({ product, priceOf }) {
  const load = useLoad(async () => (await listAll({ family: product.family ?? "" })).sort(byOptions), [product]);
  const products = texts("products");
  /** @param {Product} variant */
  const isShown = (variant) => variant.product_id === product.product_id;
  return h(
    Section,
    { title: products("variants") },
    list({
      label: products("variants"),
      rows: useFirstRows(load),
      empty: null,
      keyOf: (variant) => variant.product_id,
      linkTo: (variant) => !isShown(variant) && href("products", variant.product_id),
      columns: [
        {
          title: products("options"),
          isLong: true,
          cell: (variant) => [
            Object.values(variant.options ?? {}).join(", "),
            isShown(variant) && [" ", h("span", { class: "mark" }, t("this_variant"))],
          ],
        },
        {
          title: products("price"),
          isNumber: true,
          place: "figure",
          cell: (variant) => !variant.open_price && showPrice(String(priceOf(variant)), variant),
        },
      ],
    }),
  );
}
