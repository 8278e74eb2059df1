// Packs: the form for a new one, and what one contains.

import { call, callOnce, newKey } from "../../ui/api.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { parseWhole } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { RecordPage } from "../record.js";
import { Section } from "../section.js";
import { ignoreEnter } from "./fields.js";
import { PackLossWarning } from "./losses.js";
import { makeSku } from "./values.js";

/** @import { Product } from "../goods/catalogue.js" */

const t = texts("products");
const MAX_UNITS = 10_000;

/** @param {Product} product */
export const mayHavePacks = (product) => !(product.pack_of || product.unit || product.open_price);

/** @param {string} product_id */
const useProduct = (product_id) => useLoad(() => call("GET", "/products/{product_id}", { path: { product_id } }), []);

/** @param {{ baseId: string }} props */
export function NewPack({ baseId }) {
  const load = useProduct(baseId);
  const title = load.data ? t("new_pack", { name: nameOf(load.data) }) : t("add_pack");
  return h(
    RecordPage,
    { title, back: [href("products"), t("title")], note: t("pack_text") },
    loaded(load, (base) => h(PackForm, { base })),
  );
}

/** @param {{ base: Product }} props */
function PackForm({ base }) {
  const form = useForm({ pack_units: "", price: "", barcode: "", name: "" });
  // A request that is sent again has the same SKU, so it creates one pack.
  const [skuEnding] = useState(() => newKey().slice(0, 6));
  const units = parseWhole(String(form.values.pack_units)) ?? 0;

  /** @param {Record<string, any>} values */
  async function onSubmit({ pack_units, price, barcode, name: typed }) {
    const name = typed ?? t("pack_name", { name: nameOf(base), units: pack_units });
    const sku = barcode ?? makeSku(name, skuEnding);
    const { category, brand, tags } = base;
    const body = { sku, name, price, barcode, category, brand, tags, pack_of: base.product_id, pack_units };
    const { product_id } = await callOnce("POST", "/products", { body });
    notify(t("created", { name }));
    location.replace(href("products", product_id));
  }

  return h(
    Form,
    { form, submit: t("create"), onSubmit, onCancel: () => go("products", base.product_id) },
    h(
      Section,
      { title: texts("records")("details") },
      h(
        "div",
        { class: "columns" },
        h(Field, { name: "pack_units", kind: "whole", label: t("pack_units"), required: true, min: 2, max: MAX_UNITS }),
        h(Field, { name: "price", kind: "money", label: t("pack_price"), required: true }),
        h(Field, { name: "barcode", label: t("pack_barcode"), maxLength: 200, onKeyDown: ignoreEnter }),
      ),
      h(PackLossWarning, { values: form.values, baseId: base.product_id, units }),
      h(Field, { name: "name", label: t("name"), maxLength: 200, hint: t("pack_name_hint") }),
    ),
  );
}

/** @param {{ pack: Product }} props */
export function PackContent({ pack }) {
  const load = useProduct(pack.pack_of ?? "");
  return h(
    Section,
    { title: t("pack_content") },
    loaded(load, (base) =>
      h(
        "a",
        { href: href("products", base.product_id) },
        t("pack_holds", { units: pack.pack_units, name: nameOf(base) }),
      ),
    ),
  );
}
