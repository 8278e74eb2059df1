// What the stock of a product is worth, its revaluation, and the product at all locations.

import { call, callOnce } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { money, preciseMoney } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { isChain } from "../../ui/locations.js";
import { notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { priceUnitOf, showUnits } from "../goods/units.js";
import { useFirstRows } from "../record-lists.js";
import { named } from "../scope.js";
import { Section } from "../section.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Product } from "../goods/catalogue.js" */

const t = texts("stock");
const records = texts("records");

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

/** @param {Product} product @param {Schema<"Stock">} stock */
export function valueFigure(product, { value, quantity }) {
  const label = records("value_at_cost");
  if (!may("report_margins") || !quantity) {
    return null;
  }
  if (value === null) {
    return { label, value, note: records("no_value") };
  }
  const cost = preciseMoney((Number(value) * (product.price_per ?? 1)) / quantity);
  return { label, value: money(value), note: records("average_cost", { cost, unit: costUnitOf(product) }) };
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
      isChain() && h("p", null, t("revalue_everywhere")),
      costField(product, { hint: t("revalue_hint"), required: true }),
      h("p", { class: "soft small" }, t("revalue_in_set_up")),
      h(Field, { name: "note", label: t("note"), maxLength: 500 }),
    ),
  );
}

/** @param {{ product: Product, location: string, version?: unknown, isDetailed?: boolean }} props `version` is that of the stock at `location`. */
export function Everywhere({ product, location, version, isDetailed }) {
  const { product_id } = product;
  const read = async () => (await call("GET", "/stocks/{product_id}/locations", { path: { product_id } })).stocks;
  /** @param {Schema<"LocatedStock">} stock */
  const transferLink = (stock) =>
    stock.location !== location &&
    stock.available > 0 &&
    h("a", { href: `${href("transfers", "new")}?product=${product_id}&from=${stock.location}` }, t("transfer_from"));
  return h(
    Section,
    { title: t("everywhere") },
    list({
      label: t("everywhere"),
      rows: useFirstRows(useLoad(read, [version])),
      wraps: true,
      empty: null,
      keyOf: (stock) => stock.location,
      columns: [
        {
          title: texts("ui")("location"),
          isLong: true,
          cell: (stock) => stock.name,
          note: (stock) => isDetailed && may("create_transfer") && transferLink(stock),
        },
        {
          title: t("available"),
          isNumber: true,
          place: "figure",
          cell: (stock) => showUnits(stock.available, product),
        },
        Boolean(isDetailed) &&
          may("report_margins") && {
            title: t("value"),
            isNumber: true,
            place: "mark",
            cell: ({ value }) => value !== null && money(value),
          },
      ],
    }),
  );
}
