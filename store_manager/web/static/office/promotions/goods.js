// The goods of a promotion: what is chosen, and the dialog that chooses categories, families and products.

import { Dialog } from "../../ui/dialog.js";
import { explain } from "../../ui/errors.js";
import { Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { useCategories } from "../goods/catalogue-copy.js";
import { Picker } from "../goods/picker.js";
import { countNamed } from "./sorts.js";
import { productName, productNames } from "./words.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Goods } from "./sorts.js" */
/** @typedef {{ goods: Goods, onChange: (goods: Goods) => void }} GoodsProps */

const t = texts("promotions");

const LISTS = /** @type {const} */ (["categories", "families", "products"]);

/** @param {Goods} goods @param {keyof Goods} list @param {string} one @param {boolean} isChosen */
const withChoice = (goods, list, one, isChosen) => ({
  ...goods,
  [list]: [...goods[list].filter((other) => other !== one), ...(isChosen ? [one] : [])],
});

/** What is chosen. A tap takes one out. @param {GoodsProps & { children?: ComponentChildren }} props */
export function Chosen({ goods, onChange, children }) {
  const chips = LISTS.flatMap((list) =>
    goods[list].map((one) => {
      const name = list === "products" ? productName(one) : list === "families" ? t("family", { name: one }) : one;
      const onClick = () => onChange(withChoice(goods, list, one, false));
      const cross = h("span", { "aria-hidden": "true" }, "×");
      return h(
        "button",
        { type: "button", class: "chosen-goods", "aria-label": t("take_out", { name }), onClick },
        name,
        cross,
      );
    }),
  );
  const all = h("span", { class: "all-goods" }, t("all_goods"));
  return h("div", { class: "goods-list" }, countNamed(goods) ? chips : all, children);
}

/** @param {GoodsProps & { onClose: () => void }} props */
export function GoodsDialog({ goods, onChange, onClose }) {
  const categories = useCategories();
  const [variant, setVariant] = useState(/** @type {Product | null} */ (null));

  /** @param {Product} product */
  function onPick(product) {
    productNames.set(product.product_id, nameOf(product));
    onChange(withChoice(goods, "products", product.product_id, true));
    setVariant(product.family ? product : null);
  }

  /** @param {Product} product */
  function takeFamily({ product_id, family }) {
    onChange(withChoice(withChoice(goods, "products", product_id, false), "families", family ?? "", true));
    setVariant(null);
  }

  /** @param {string} name */
  function drawCategory(name) {
    const known = goods.categories.find((one) => one.toLowerCase() === name.toLowerCase());
    const onInput = () => onChange(withChoice(goods, "categories", known ?? name, !known));
    return h("label", { key: name }, h("input", { type: "checkbox", checked: Boolean(known), onInput }), name);
  }

  return h(
    Dialog,
    { title: t("choose_goods"), onClose },
    h(
      "div",
      { class: "stack" },
      categories.data.length > 0 &&
        h(
          "fieldset",
          { class: "field" },
          h("legend", null, t("categories")),
          h("div", { class: "choices category-choices" }, categories.data.map(drawCategory)),
        ),
      Boolean(categories.error) && h(Notice, { kind: "bad" }, explain(categories.error)),
      h(Picker, { onPick, takesPacks: true }),
      variant &&
        h(
          "button",
          { type: "button", class: "quiet", onClick: () => takeFamily(variant) },
          t("take_family", { name: variant.family }),
        ),
      h(Chosen, { goods, onChange }),
      h("div", { class: "buttons" }, h("button", { type: "button", onClick: onClose }, t("done"))),
    ),
  );
}
