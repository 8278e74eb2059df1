import { call } from "../../ui/api.js";
import { SearchField } from "../../ui/form.js";
import { Heading } from "../../ui/heading.js";
import { useDebounced, usePages } from "../../ui/loading.js";
import { currentLocation, LocationSelect, useLocation } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { nameCell, salePriceOf } from "../goods/catalogue.js";
import { CategorySelect } from "../goods/category-select.js";
import { showPrice } from "../goods/units.js";
import { photoUrl } from "./photo.js";

/** @import { Product } from "../goods/catalogue.js" */

const t = texts("products");

/** The list is as people left it when they come back from a product. */
let lastFilter = { search: "", category: "" };

export function List() {
  const [filter, setFilter] = useState(lastFilter);
  lastFilter = filter;
  useLocation();
  const search = useDebounced(filter.search.trim());
  const { category } = filter;
  const pages = usePages(
    async (cursor) => {
      const { products, next } = await call("GET", "/products", { query: { search, category, cursor, limit: 50 } });
      return { rows: products, next };
    },
    [search, category],
  );
  const mayCreate = may("create_product");
  const barcode = /^\d{8,14}$/.test(search) && mayCreate && search;
  const empty =
    search || category
      ? h(
          Empty,
          { title: t("no_match") },
          barcode &&
            h(
              "a",
              { class: "button", href: `${href("products", "new")}?barcode=${barcode}` },
              t("create_with_barcode"),
            ),
          h(
            "button",
            { type: "button", class: "quiet", onClick: () => setFilter({ search: "", category: "" }) },
            t("show_all"),
          ),
        )
      : h(
          Empty,
          { title: t("empty"), text: mayCreate ? t("empty_text") : undefined },
          mayCreate && h("a", { class: "button quiet", href: href("import") }, t("import")),
        );
  return [
    h(
      Heading,
      { title: t("title") },
      mayCreate && h("a", { class: "button", href: href("products", "new") }, t("new")),
      may("restore_product") &&
        may("list_changes") &&
        h("a", { class: "button quiet", href: href("products", "retired") }, t("retired")),
    ),
    h(
      "div",
      { class: "toolbar" },
      h(SearchField, {
        label: t("search"),
        value: filter.search,
        onInput: (text) => setFilter({ ...filter, search: text }),
      }),
      h(CategorySelect, {
        none: t("all_categories"),
        value: category,
        onChange: (one) => setFilter({ ...filter, category: one }),
      }),
      h(LocationSelect, null),
    ),
    pagedTable({
      label: t("title"),
      pages,
      empty,
      keyOf: (product) => product.product_id,
      columns: [
        {
          title: t("name"),
          cell: (product) => h("div", { class: "pictured" }, thumbnail(product), nameCell(product, "products")),
        },
        { title: t("category"), isWide: true, cell: (product) => product.category },
        { title: t("barcode"), isWide: true, cell: (product) => product.barcode },
        { title: t("price"), isNumber: true, cell: priceCell },
      ],
    }),
  ];
}

/** @param {Product} product */
const thumbnail = (product) =>
  product.photo_id
    ? h("img", { class: "thumbnail", src: photoUrl(product), alt: "", loading: "lazy" })
    : h("span", { class: "thumbnail" });

/** The price at the current location. @param {Product} product */
export function priceCell(product) {
  if (product.open_price) {
    return t("price_is_open");
  }
  const price = product.prices?.[currentLocation()] ?? product.price;
  const salePrice = salePriceOf({ ...product, price });
  const regular = showPrice(price, product);
  return salePrice
    ? h("div", { class: "named" }, showPrice(salePrice, product), h("s", { class: "soft small" }, regular))
    : regular;
}
