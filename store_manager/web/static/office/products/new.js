import { call, callOnce, newKey } from "../../ui/api.js";
import { Form, useForm } from "../../ui/form.js";
import { useLeaveQuestion } from "../../ui/leaving.js";
import { returnTo } from "../../ui/list/address.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { isMeant } from "../goods/tally-view.js";
import { parseUnits } from "../goods/units.js";
import { RecordPage } from "../record.js";
import { fitTogether, ProductFields } from "./fields.js";
import { bookFirstUnits } from "./first-units.js";
import { changedNames, makeSku, toBody, toForm, toMaps } from "./values.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Product } from "../goods/catalogue.js" */

const t = texts("products");

/** A new product. `likeId` names a product whose values it starts with. @param {{ likeId: string | null, barcode: string | null }} props */
export function NewProduct({ likeId, barcode }) {
  const like = useLoad(
    async () => (likeId ? call("GET", "/products/{product_id}", { path: { product_id: likeId } }) : {}),
    [],
  );
  return h(
    RecordPage,
    { title: t("new"), back: [href("products"), t("title")] },
    !likeId && may("batch_products") && h(KindTabs, { isFamily: false }),
    loaded(like, (product) =>
      h(NewForm, {
        like: {
          ...product,
          barcode,
          barcodes: null,
          scale_code: null,
          supplier_sku: null,
          family: null,
          options: null,
        },
      }),
    ),
  );
}

/** Leads between the two forms for a new product. @param {{ isFamily: boolean }} props */
export function KindTabs({ isFamily }) {
  /** @param {string} part @param {boolean} isCurrent */
  const tab = (part, isCurrent) =>
    h("a", { href: href("products", part), "aria-current": isCurrent ? "page" : undefined }, t(`kind_${part}`));
  return h("nav", { class: "subviews", "aria-label": t("new") }, tab("new", !isFamily), tab("family", isFamily));
}

/** @param {{ like: Partial<Product> }} props */
function NewForm({ like }) {
  const initial = {
    ...toForm(like),
    sku: "",
    unit: like.unit ?? "",
    quantity: like.product_id && like.tracked !== false ? "0" : "",
  };
  const form = useForm(initial);
  // A request that is sent again has the same SKU, so it creates one product.
  const [skuEnding] = useState(() => newKey().slice(0, 6));
  useLeaveQuestion(changedNames(initial, form.values).length > 0);
  const unit = form.values.unit || null;
  const measured = { unit, price_per: unit && unit === like.unit ? like.price_per : null };

  /** @param {Record<string, any>} values */
  async function onSubmit(values) {
    const sku = values.sku ?? values.barcode ?? makeSku(values.name, skuEnding);
    const quantity = parseUnits(values.quantity ?? "", measured);
    const tracked = quantity !== null;
    if (!fitTogether(form, values)) {
      return;
    }
    if (!tracked && values.low_stock_at !== null) {
      return form.fail("quantity", t("minimum_needs_stock"));
    }
    const maps = toMaps([...form.fields.keys()], values, { unit });
    const given = Object.entries({ ...toBody(values, measured), ...maps, ...measured, sku, tracked }).filter(
      ([, value]) => value !== null,
    );
    const body = /** @type {Schema<"ProductNew">} */ (Object.fromEntries(given));
    if (quantity && !(await isMeant(quantity, { ...body, product_id: "" }))) {
      return;
    }
    const { product_id, name } = await callOnce("POST", "/products", { body });
    if (tracked) {
      await bookFirstUnits([{ product_id, quantity }], values, name);
    }
    notify(t("created", { name }));
    location.replace(href("products", product_id));
  }

  return h(
    "div",
    { class: "long-form" },
    h(
      Form,
      { form, submit: t("create"), onSubmit, onCancel: () => returnTo(href("products")) },
      h(ProductFields, { values: form.values, measured, isNew: true }),
    ),
  );
}
