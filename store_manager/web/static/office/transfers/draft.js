// The draft of a transfer. Each line shows what the source has.

import { call, callOnce } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { currentLocation, locationOptions, openLocations, worksAt } from "../../ui/locations.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { texts } from "../../ui/texts.js";
import { DraftEditor, quantityInput } from "../consignments/draft.js";
import { itemOf, parseQuantity } from "../consignments/lines.js";
import { useAvailable } from "../goods/availability.js";
import { showUnits, unitsInput } from "../goods/units.js";
import { routeOf } from "./one.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Details } from "../consignments/draft.js" */
/** @import { DraftLine, Item } from "../consignments/lines.js" */

const t = texts("transfers");

/** A link may name the first product and the source. @param {{ productId: string | null, from: string | null }} props */
export function NewTransfer({ productId, from }) {
  const first = useLoad(
    async () => (productId ? [await call("GET", "/products/{product_id}", { path: { product_id: productId } })] : []),
    [],
  );
  return [
    h(Heading, { title: t("new"), back: [href("transfers"), t("title")] }),
    loaded(first, (products) => h(TransferDraft, { products, source: from })),
  ];
}

/** @param {{ draft?: Schema<"Transfer">, products?: Item[], source?: string | null }} props */
export function TransferDraft({ draft, products = [], source }) {
  const places = locationOptions(openLocations());
  const [route, setRoute] = useState(() => draft ?? suggestRoute(source));
  const { from, to } = route;
  const [lines, setLines] = useState(
    /** @type {DraftLine[]} */ (
      draft?.items.map((line) => ({ product: itemOf(line), quantity: unitsInput(line.quantity, itemOf(line)) })) ??
        products.map((product) => ({ product, quantity: product.unit ? "" : "1" }))
    ),
  );
  const available = useAvailable(
    lines.map((line) => line.product),
    from,
  );

  /** @param {Details} details @param {number | null} [version] */
  function save(details, version) {
    const items = lines.map(({ product, quantity }) => ({
      product_id: product.product_id,
      quantity: Number(parseQuantity(quantity, product)),
    }));
    if (draft) {
      const path = { transfer_id: draft.transfer_id };
      return call("PATCH", "/transfers/{transfer_id}", { path, version, body: { ...details, items } });
    }
    if (!to || from === to || !(worksAt(from) || worksAt(to))) {
      throw new Mistake(t(to && from !== to ? "needs_own_location" : "needs_destination"));
    }
    return callOnce("POST", "/transfers", { body: { ...details, from, to, items } });
  }

  /** @param {DraftLine} line */
  const isShort = ({ product, quantity }) =>
    Number(parseQuantity(quantity, product)) > Number(available.get(product.product_id));

  /** @param {DraftLine} line */
  function stockMark(line) {
    const { product } = line;
    const units = available.get(product.product_id);
    const text = units !== undefined && t("available", { quantity: showUnits(units, product) });
    return h(
      "span",
      { class: "line-note" },
      text && h("span", { class: isShort(line) ? "mark bad" : "soft small" }, text),
    );
  }

  return h(
    DraftEditor,
    {
      area: "transfers",
      draft,
      lines,
      setLines,
      save,
      location: from,
      sumOf: (variants) => variants.some(isShort) && h("span", { class: "mark bad" }, t("style_short")),
      fieldsOf: (line, change) => [quantityInput(line, change), stockMark(line)],
    },
    draft
      ? h("p", null, routeOf(draft))
      : h(
          "div",
          { class: "columns" },
          h(Select, { label: t("from"), value: from, options: places, onChange: (one) => setRoute({ from: one, to }) }),
          h(Select, {
            label: t("to"),
            value: to,
            options: [["", t("choose")], ...places],
            onChange: (one) => setRoute({ from, to: one }),
          }),
        ),
  );
}

/** Goods leave the current location, or come to it from the given one. @param {string | null} [source] */
function suggestRoute(source) {
  const codes = openLocations().map((one) => one.location);
  const here = currentLocation();
  const from = source && codes.includes(source) ? source : here;
  const others = codes.filter((code) => code !== from);
  return { from, to: from === here ? (others.length === 1 ? others[0] : "") : here };
}
