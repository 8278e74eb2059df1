// The list of products. It filters and sorts the whole catalogue, and draws only the first rows.

import { familyKey } from "../../shared/families.js";
import { plain } from "../../shared/plain-text.js";
import { call } from "../../ui/api.js";
import { SearchField } from "../../ui/form.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useDebounced, useLoad } from "../../ui/loading.js";
import { LocationSelect, useLocation } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h, useMemo, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { categoriesOf, noteProducts, useCatalogue } from "../goods/catalogue-copy.js";
import { Selection } from "./edit-many.js";
import { figuresAt, useStocks } from "./figures.js";
import { ProductTable } from "./list-table.js";
import { foldVariants, matcherOf, sortRows } from "./rows.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Figure, Figures, Stocks } from "./figures.js" */
/** @import { SortValue } from "./rows.js" */

const t = texts("products");
const ROWS_AT_ONCE = 50;
const NO_FILTER = { search: "", category: "" };

/** The list is as people left it when they come back from a product. */
let lastView = { ...NO_FILTER, sort: "name", isDescending: false, opened: /** @type {string[]} */ ([]) };

/** Go to the list, with the variants of this family in view. @param {string} family */
export function showFamily(family) {
  lastView = { ...lastView, ...NO_FILTER, search: family.slice(0, 100), opened: [familyKey(family)] };
  go("products");
}

export function List() {
  const [view, setView] = useState(lastView);
  lastView = view;
  const change = (/** @type {Partial<typeof view>} */ changes) => setView({ ...view, ...changes });
  const { category, isDescending } = view;
  const location = useLocation();
  const search = useDebounced(view.search.trim());
  const catalogue = useCatalogue();
  const [selected, select] = useState(/** @type {Set<string>} */ (new Set()));
  const [more, setMore] = useState({ count: ROWS_AT_ONCE, of: "" });
  // The server also finds other forms of a word or barcode, and products that the copy still lacks.
  const found = useLoad(() => findIds(search), [search]);
  const matching = useMemo(
    () => filter(catalogue.data, search, category, found.data),
    [catalogue.data, search, category, found.data],
  );
  const byName = useMemo(() => foldVariants(matching), [matching]);
  const stocks = useMemo(() => /** @type {Stocks} */ (new Map()), [location]);
  const figures = figuresAt(location, stocks);
  const orders = sortValues(figures);
  const sort = view.sort in orders ? view.sort : "name";
  const rows = useMemo(
    () => sortRows(byName, orders[sort], isDescending),
    [byName, sort, isDescending, location, sort === "stock" && stocks.size],
  );
  const listing = JSON.stringify([search, category, sort, isDescending]);
  const shown = rows.slice(0, more.of === listing ? more.count : ROWS_AT_ONCE);
  const stock = useStocks(stocks, sort === "stock" ? matching : shown.flatMap((row) => row.products), location);
  const categories = useMemo(() => categoriesOf(catalogue.data), [catalogue.data]);
  const isReading = !catalogue.isComplete || (sort === "stock" && stock.isLoading);
  const error = catalogue.error ?? stock.error ?? found.error;
  const reload = async () => void (await Promise.all([catalogue, stock, found].map((load) => load.reload())));
  /** @param {string} name */
  const sortBy = (name) => change({ sort: name, isDescending: name === sort && !isDescending });
  const showMore = () => setMore({ count: shown.length + 4 * ROWS_AT_ONCE, of: listing });
  const isEmpty = rows.length === 0 && !(catalogue.isLoading || found.isLoading || error);

  return [
    h(
      Heading,
      { title: t("title") },
      may("create_product") && h("a", { class: "button", href: href("products", "new") }, t("new")),
    ),
    (catalogue.data.length > 0 || !isEmpty) &&
      h(
        "div",
        { class: "toolbar product-filters" },
        h(SearchField, { label: t("search"), value: view.search, onInput: (text) => change({ search: text }) }),
        h(Select, {
          label: t("category"),
          value: category,
          options: [
            ["", t("all_categories")],
            ...[...new Set([...categories, category])].filter(Boolean).map((one) => [one, one]),
          ],
          onChange: (one) => change({ category: one }),
        }),
        h(LocationSelect, null),
        h(
          "div",
          { class: "sorting" },
          h(Select, {
            label: t("sort_by"),
            value: sort,
            options: Object.keys(orders).map((name) => [name, t(name)]),
            onChange: sortBy,
          }),
          h(
            "button",
            {
              type: "button",
              class: "quiet",
              "aria-label": t("reverse"),
              "aria-pressed": isDescending,
              onClick: () => sortBy(sort),
            },
            isDescending ? "↓" : "↑",
          ),
        ),
      ),
    loaded({ ...catalogue, error, reload }, () => null),
    h(
      "div",
      { class: "list-state small" },
      h(
        "span",
        { class: "soft", role: "status" },
        !isEmpty && t(isReading ? "count_so_far" : "count", { count: matching.length }),
      ),
      may("batch_products") && h("a", { href: href("products", "edits") }, t("edits")),
      may("restore_product") && may("list_changes") && h("a", { href: href("products", "retired") }, t("retired")),
    ),
    isEmpty && h(NoProducts, { search, category, onShowAll: () => change(NO_FILTER) }),
    rows.length > 0 &&
      h(ProductTable, {
        rows: shown,
        figures,
        order: { sort, isDescending, sortBy },
        folding: { opened: view.opened, setOpened: (opened) => change({ opened }) },
        selection: may("batch_products") ? { selected, select, all: catalogue.isComplete ? matching : [] } : null,
      }),
    rows.length > shown.length &&
      h("button", { type: "button", class: "quiet more", onClick: showMore }, texts("ui")("more")),
    h(Selection, { selected, onClear: () => select(new Set()), onChanged: catalogue.reload }),
  ];
}

/** @param {string} search */
async function findIds(search) {
  if (!/[\p{L}\p{N}]/u.test(search)) {
    return undefined;
  }
  const page = await call("GET", "/products", { query: { search, limit: 100 } });
  noteProducts(page);
  return new Set(page.products.map((product) => product.product_id));
}

/** @param {Product[]} products @param {string} search @param {string} category @param {Set<string>} [foundIds] */
function filter(products, search, category, foundIds) {
  const matches = matcherOf(search);
  const wanted = plain(category);
  return products.filter(
    (product) =>
      (!wanted || plain(product.category) === wanted) && (matches(product) || foundIds?.has(product.product_id)),
  );
}

/** A family sorts by its lowest price and margin, and by its whole stock. @param {Figures} figures @returns {Record<string, SortValue>} */
function sortValues({ price, stock, margin }) {
  /** @param {Figure} figure @param {(values: number[]) => number} combine @returns {SortValue} */
  const by = (figure, combine) => (row) => {
    const values = row.products.flatMap((product) => figure(product) ?? []);
    return values.length ? combine(values) : null;
  };
  const lowest = (/** @type {number[]} */ values) => Math.min(...values);
  // A kilogram counts like a piece, as the list shows it.
  /** @type {Figure} */
  const shownStock = (product) => (product.unit && stock(product) ? Number(stock(product)) / 1000 : stock(product));
  return {
    name: (row) => row.name,
    category: (row) => row.products[0].category,
    stock: by(shownStock, (values) => values.reduce((sum, value) => sum + value)),
    price: by(price, lowest),
    ...(may("report_margins") && { margin: by(margin, lowest) }),
    newest: by((product) => -Date.parse(String(product.created_at)), lowest),
  };
}

/** @param {{ search: string, category: string, onShowAll: () => void }} props */
function NoProducts({ search, category, onShowAll }) {
  const mayCreate = may("create_product");
  if (!(search || category)) {
    return h(
      Empty,
      { title: t("empty"), text: mayCreate ? t("empty_text") : undefined },
      mayCreate && h("a", { class: "button quiet", href: href("import") }, t("import")),
    );
  }
  return h(
    Empty,
    { title: t("no_match") },
    mayCreate &&
      /^\d{8,14}$/.test(search) &&
      h("a", { class: "button", href: `${href("products", "new")}?barcode=${search}` }, t("create_with_barcode")),
    h("button", { type: "button", class: "quiet", onClick: onShowAll }, t("show_all")),
  );
}
