import { call } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { isChain, locationName, useLocation } from "../../ui/locations.js";
import { Action, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { listAll, nameOf } from "../goods/catalogue.js";
import { readStock, Units } from "../stock/one.js";
import { priceCell } from "./cells.js";
import { familyUrl } from "./combinations.js";
import { EditForm } from "./edit.js";
import { mayHavePacks, PackContent } from "./pack.js";
import { Photo } from "./photo.js";
import { byOptions } from "./rows.js";

/** @import { Product } from "../goods/catalogue.js" */

const t = texts("products");

/** @param {{ productId: string }} props */
export function OneProduct({ productId }) {
  const path = { product_id: productId };
  const load = useLoad(() => call("GET", "/products/{product_id}", { path }), []);
  const name = load.data ? nameOf(load.data) : t("title");

  async function retire() {
    if (
      await confirm({
        title: t("retire_question", { name }),
        text: t("retire_text"),
        action: t("retire"),
        isDanger: true,
      })
    ) {
      await call("DELETE", "/products/{product_id}", { path });
      notify(t("was_retired", { name }));
      go("products");
    }
  }

  /** @param {Product} product */
  const actions = (product) =>
    h(
      "div",
      { class: "buttons" },
      h("a", { class: "button quiet", href: href("labels", productId) }, t("print_label")),
      product.family
        ? may("batch_products") && h("a", { class: "button quiet", href: familyUrl(product.family) }, t("add_variant"))
        : may("create_product") &&
            !product.pack_of &&
            h("a", { class: "button quiet", href: `${href("products", "new")}?like=${productId}` }, t("copy")),
      may("create_product") &&
        mayHavePacks(product) &&
        h("a", { class: "button quiet", href: `${href("products", "pack")}?of=${productId}` }, t("add_pack")),
      may("retire_product") && h(Action, { run: retire, class: "danger" }, t("retire")),
    );

  return [
    h(
      Heading,
      { title: name, back: [href("products"), t("title")] },
      may("create_product") && h("a", { class: "button quiet", href: href("products", "new") }, t("add_another")),
    ),
    loaded(load, (product) => [
      h("p", { class: "soft" }, `${t("sku")} ${product.sku}`),
      h(
        "div",
        { class: "product" },
        h(
          "div",
          { class: "card" },
          may("change_product") ? h(EditForm, { product, onSaved: load.reload }) : facts(product),
        ),
        h(
          "div",
          { class: "stack" },
          (product.tracked !== false || product.pack_of) && h(Stock, { product }),
          product.pack_of && h(PackContent, { pack: product }),
          h(Photo, { product, onChange: load.reload }),
          product.family && h(Variants, { product }),
          actions(product),
        ),
      ),
    ]),
  ];
}

/** What a role sees that may not change the product. @param {Product} product */
function facts(product) {
  const { category, barcode, description } = product;
  const shown = Object.entries({ price: priceCell(product), category, barcode, description }).filter(
    ([, value]) => value,
  );
  return h(
    "dl",
    { class: "product-facts" },
    shown.map(([name, value]) => [h("dt", null, t(name)), h("dd", null, value)]),
  );
}

/** @param {{ product: Product }} props */
function Stock({ product }) {
  const location = useLocation();
  const load = useLoad(() => readStock(product.product_id), [location]);
  return h(
    "section",
    { class: "card stack" },
    h("h2", null, isChain() ? `${t("stock")}, ${locationName(location)}` : t("stock")),
    loaded(load, (stock) => h(Units, { product, stock })),
    h("a", { href: href("stock", product.pack_of ?? product.product_id) }, t("to_stock")),
  );
}

/** @param {{ product: Product }} props */
function Variants({ product }) {
  const load = useLoad(() => listAll({ family: product.family ?? "" }), [product]);
  /** @param {Product} variant */
  function optionsCell({ product_id, options }) {
    const text = Object.values(options ?? {}).join(", ");
    return product_id === product.product_id
      ? h("strong", null, text)
      : h("a", { href: href("products", product_id) }, text);
  }
  const columns = [
    { title: t("options"), cell: optionsCell },
    { title: t("price"), isNumber: true, cell: priceCell },
  ];
  return h(
    "section",
    { class: "card stack" },
    h("h2", null, t("variants")),
    loaded(load, (rows) => table({ label: t("variants"), rows: rows.sort(byOptions), columns })),
  );
}
