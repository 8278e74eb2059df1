// What the stock of a product is worth, its revaluation, and the product at all locations.

import { call, callOnce } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { money, preciseMoney } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { isChain, locationName } from "../../ui/locations.js";
import { notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { priceUnitOf, showUnits } from "../goods/units.js";
import { named } from "../scope.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Product } from "../goods/catalogue.js" */

const t = texts("stock");

/** A cost is for as many units as the price. @param {Product} product */
const costUnitOf = (product) => priceUnitOf(product) || t("piece");

/** @param {Product} product @param {{ hint: string, required?: boolean }} options */
export const costField = (product, options) =>
  h(Field, {
    name: "unit_cost",
    label: t("unit_cost", { unit: costUnitOf(product) }),
    kind: "decimal",
    places: 4,
    ...options,
  });

/** @param {{ product: Product, stock: Schema<"Stock"> }} props */
export function StockValue({ product, stock: { value, quantity } }) {
  if (!may("report_margins") || !quantity) {
    return null;
  }
  if (value === null) {
    return h("p", { class: "soft" }, t("value_unknown"));
  }
  const cost = preciseMoney((Number(value) * (product.price_per ?? 1)) / quantity);
  return h("p", null, t("worth", { value: money(value), cost, unit: costUnitOf(product) }));
}

/** @param {{ product: Product, location: string, onClose: () => void }} props */
export function Revaluation({ product, location, onClose }) {
  const form = useForm({ unit_cost: "", note: "" });
  /** @param {Record<string, any>} values */
  async function onSubmit({ unit_cost, note }) {
    await callOnce("POST", "/stocks/{product_id}/revaluations", {
      path: { product_id: product.product_id },
      query: { location: named(location) },
      body: { unit_cost, note: note ?? undefined },
    });
    notify(t("done_revalue"));
    onClose();
  }
  return h(
    Dialog,
    { title: `${t("revalue")} – ${nameOf(product)}`, onClose },
    h(
      Form,
      { form, submit: t("book"), onSubmit, onCancel: onClose },
      isChain() && h("p", null, t("at_location", { location: locationName(location) })),
      costField(product, { hint: t("revalue_hint"), required: true }),
      h(Field, { name: "note", label: t("note"), maxLength: 500 }),
    ),
  );
}

/** @param {{ product: Product, location: string, version: unknown }} props `version` is that of the stock at `location`. */
export function Everywhere({ product, location, version }) {
  const { product_id } = product;
  const load = useLoad(() => call("GET", "/stocks/{product_id}/locations", { path: { product_id } }), [version]);
  /** @param {Schema<"LocatedStock">} stock */
  const transferLink = (stock) =>
    stock.location !== location &&
    stock.available > 0 &&
    h("a", { href: `${href("transfers", "new")}?product=${product_id}&from=${stock.location}` }, t("transfer_from"));
  return [
    h("h2", null, t("everywhere")),
    loaded(load, ({ stocks }) =>
      table({
        label: t("everywhere"),
        rows: stocks,
        columns: [
          { title: texts("ui")("location"), cell: (stock) => stock.name },
          { title: t("available"), isNumber: true, cell: (stock) => showUnits(stock.available, product) },
          may("report_margins") && {
            title: t("value"),
            isNumber: true,
            isWide: true,
            cell: ({ value }) => value !== null && money(value),
          },
          may("create_transfer") && {
            title: t("transfer_from"),
            hasHiddenTitle: true,
            isNumber: true,
            cell: transferLink,
          },
        ],
      }),
    ),
  ];
}
