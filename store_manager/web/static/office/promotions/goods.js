// The goods of a promotion: what is chosen, and the dialog that chooses categories, brands, tags, families and products.

import { OF_GOODS } from "../../shared/facets.js";
import { identityOfCategory } from "../../shared/identities.js";
import { Dialog } from "../../ui/dialog.js";
import { explain } from "../../ui/errors.js";
import { SearchField } from "../../ui/form.js";
import { Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { useNames } from "../goods/facets.js";
import { Picker } from "../goods/picker.js";
import { countNamed } from "./sorts.js";
import { productName, productNames } from "./words.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Goods } from "./sorts.js" */
/** @typedef {{ goods: Goods, onChange: (goods: Goods) => void }} GoodsProps */

const t = texts("promotions");

const LISTS = /** @type {const} */ (["categories", "brands", "tags", "families", "products"]);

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

/** A checkbox for each name of a facet. Of more than 100, people search some. @param {GoodsProps & { of: (typeof OF_GOODS)[number] }} props */
function NameChoices({ of: [facet, list], goods, onChange }) {
  const [search, setSearch] = useState("");
  const { names, isLong, error } = useNames(facet, search);
  const title = texts("facets")(list);

  /** @param {string} name */
  function drawName(name) {
    const known = goods[list].find((one) => identityOfCategory(one) === identityOfCategory(name));
    const onInput = () => onChange(withChoice(goods, list, known ?? name, !known));
    return h("label", { key: name }, h("input", { type: "checkbox", checked: Boolean(known), onInput }), name);
  }

  const label = texts("facets")("find", { names: title.toLowerCase() });
  return [
    (names.length > 0 || isLong) &&
      h(
        "fieldset",
        { class: "field" },
        h("legend", null, title),
        isLong && h(SearchField, { label, value: search, onInput: setSearch }),
        h("div", { class: "choices category-choices" }, names.map(drawName)),
      ),
    Boolean(error) && h(Notice, { kind: "bad" }, explain(error)),
  ];
}

/** @param {GoodsProps & { onClose: () => void }} props */
export function GoodsDialog({ goods, onChange, onClose }) {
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

  return h(
    Dialog,
    { title: t("choose_goods"), onClose },
    h(
      "div",
      { class: "stack" },
      OF_GOODS.map((of) => h(NameChoices, { key: of[0], of, goods, onChange })),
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
