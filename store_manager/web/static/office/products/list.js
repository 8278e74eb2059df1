// The list of products. It filters and sorts the whole catalogue, and reads the stock only for the rows that are drawn.

import { OF_GOODS, testOf } from "../../shared/facets.js";
import { familyKey } from "../../shared/families.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip, LocationChip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { readSort, sortField, sortRows } from "../../ui/list/sorting.js";
import { useLoad } from "../../ui/loading.js";
import { isLimited, useLocation } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h, useMemo, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { namesAmong, noteProducts, useCatalogue } from "../goods/catalogue-copy.js";
import { FACETS, labelOf } from "../goods/facets.js";
import { marginCell, pricesCell, stockCell, thumbnail } from "./cells.js";
import { familyUrl } from "./combinations.js";
import { Selection } from "./edit-many.js";
import { FacetRenaming } from "./facet-renaming.js";
import { figuresAt, useStocks } from "./figures.js";
import { foldVariants, matcherOf, variantsOf } from "./rows.js";

/** @import { Column } from "../../ui/list/list.js" */
/** @import { Product } from "../goods/catalogue.js" */
/** @import { Facet } from "../goods/facets.js" */
/** @import { Figure, Figures, Stocks } from "./figures.js" */
/** @import { Row } from "./rows.js" */
/** @typedef {import("../../ui/list/sorting.js").SortValue<Row>} SortValue */

const t = texts("products");

/** Go to the list, with the variants of this family in view. @param {string} family */
export function showFamily(family) {
  location.hash = `${href("products")}?${new URLSearchParams({ search: family, open: familyKey(family) })}`;
}

export function List() {
  const location = useLocation();
  const stocks = useMemo(() => /** @type {Stocks} */ (new Map()), [location]);
  const figures = figuresAt(location, stocks);
  const columns = columnsOf(figures);
  const sorts = [
    ...sortField(
      "name",
      columns.flatMap((column) => column.sort ?? []),
    ),
    "newest",
  ];
  const state = useListState({ search: "", category: "", brand: "", tag: "", supplier: "", sort: sorts, open: "" });
  const { category, brand, tag, supplier, open } = state.values;
  const search = state.values.search.trim();
  const { name: sort, isDescending } = readSort(state.values.sort);
  const catalogue = useCatalogue();
  const [selected, select] = useState(/** @type {Set<string>} */ (new Set()));
  const [drawnCount, setDrawnCount] = useState(0);
  // The server also finds other forms of a word or barcode, and products that the copy still lacks.
  const found = useLoad(() => findIds(state.words), [state.words]);
  const matching = useMemo(
    () => filter(catalogue.data, search, { category, brand, tag, supplier }, found.data),
    [catalogue.data, search, category, brand, tag, supplier, found.data],
  );
  const byName = useMemo(() => foldVariants(matching), [matching]);
  const rows = useMemo(
    () => sortRows(byName, sortValues(figures)[sort], isDescending),
    [byName, sort, isDescending, location, sort === "stock" && stocks.size],
  );
  const needingStock = sort === "stock" ? matching : rows.slice(0, drawnCount).flatMap((row) => row.products);
  const stock = useStocks(stocks, needingStock, location);
  const names = useMemo(
    () => Object.fromEntries(FACETS.map((facet) => [facet, namesAmong(facet, catalogue.data)])),
    [catalogue.data],
  );
  const isSorting = sort === "stock" && stock.isLoading;
  const isSearching = rows.length === 0 && (catalogue.isLoading || found.isLoading);
  const mayEdit = may("batch_products");
  const [renamed, setRenamed] = useState(/** @type {(typeof OF_GOODS)[number][0] | null} */ (null));
  const renamable = OF_GOODS.map(([facet]) => facet).filter(
    (facet) => state.values[facet] !== "" && may(`rename_${facet}`) && !isLimited(),
  );

  /** @param {string} name */
  async function followRenaming(name) {
    await catalogue.reload();
    state.change({ [String(renamed)]: name });
    setRenamed(null);
  }

  return [
    h(
      Heading,
      { title: t("title") },
      h(
        ActionMenu,
        { name: texts("list")("actions") },
        renamable.map((facet) =>
          h("button", { type: "button", class: "quiet", onClick: () => setRenamed(facet) }, texts("renaming")(facet)),
        ),
        mayEdit && h("a", { href: href("products", "edits") }, t("edits")),
        may("create_promotion") &&
          h("a", { href: `${href("promotions")}?status=kits` }, texts("promotions")("show_kits")),
        may("restore_product") &&
          may("list_retired_products") &&
          h("a", { href: href("products", "retired") }, t("retired")),
      ),
      may("create_product") &&
        h("a", { class: selected.size > 0 ? "button quiet" : "button", href: href("products", "new") }, t("new")),
    ),
    list({
      label: t("title"),
      state,
      search: t("search"),
      chips: [...FACETS.map((facet) => facetChip(facet, names[facet], state.bind(facet))), h(LocationChip, null)],
      otherSorts: [["newest", t("newest")]],
      rows: {
        data: isSearching ? undefined : rows,
        isLoading: isSearching || isSorting,
        error: catalogue.error ?? stock.error ?? found.error,
        reload: async () => void (await Promise.all([catalogue, stock, found].map((load) => load.reload()))),
      },
      columns,
      keyOf: (row) => row.key,
      linkTo: (row) => href("products", row.products[0].product_id),
      pictureOf: thumbnail,
      onDrawn: setDrawnCount,
      folding: {
        childrenOf: variantsOf,
        opened: open.split("\n").filter(Boolean),
        setOpened: (keys) => state.change({ open: keys.join("\n") }),
        footerOf: (row) => mayEdit && h("a", { href: familyUrl(row.name) }, t("add_variant")),
      },
      selection: mayEdit && {
        selected,
        select,
        idsOf: (row) => idsOf(row.products),
        nameOf: (row) => row.name,
        allIds: catalogue.isComplete ? idsOf(matching) : [],
      },
      summary: t(isSorting || !catalogue.isComplete ? "count_so_far" : "count", { count: matching.length }),
      empty: noProducts(),
      noMatch: { title: t("no_match"), action: createWithBarcode(search) },
    }),
    h(Selection, { selected, onClear: () => select(new Set()), onChanged: catalogue.reload }),
    renamed &&
      h(FacetRenaming, {
        facet: renamed,
        former: state.values[renamed],
        names: names[renamed],
        onRenamed: followRenaming,
        onClose: () => setRenamed(null),
      }),
  ];
}

/** @param {Product[]} products */
const idsOf = (products) => products.map((product) => product.product_id);

/** @param {Figures} figures @returns {Column<Row>[]} */
function columnsOf(figures) {
  /** @type {Column<Row>[]} */
  const columns = [
    {
      title: t("name"),
      sort: "name",
      isLong: true,
      cell: (row) => row.options || row.name,
      note: ({ products }) => (products.length > 1 ? t("variant_count", { count: products.length }) : products[0].sku),
    },
    {
      title: t("category"),
      sort: "category",
      cell: ({ products: [{ category }] }) => category && h("span", { class: "soft product-category" }, category),
    },
    {
      title: t("stock"),
      sort: "stock",
      isNumber: true,
      place: "mark",
      cell: (row) => stockCell(row, figures),
      brief: (row) => stockCell(row, figures, true),
    },
    {
      title: t("price"),
      sort: "price",
      isNumber: true,
      place: "figure",
      cell: (row) => pricesCell(row, figures.price),
    },
    { title: t("margin"), sort: "margin", isNumber: true, cell: (row) => marginCell(row, figures.margin) },
  ];
  return columns.filter((column) => column.sort !== "margin" || may("report_margins"));
}

/** A shop without brands gets no chip for them. @param {Facet} facet @param {string[]} inUse @param {{ value: string, initial: string, onChange: (value: string) => void }} choice */
function facetChip(facet, inUse, choice) {
  const names = [...new Set([...inUse, choice.value])].filter(Boolean);
  const options = [["", texts("facets")(`any_${facet}`)], ...names.map((name) => [name, name])];
  return (
    (facet === "category" || names.length > 0) && h(Chip, { key: facet, label: labelOf(facet), options, ...choice })
  );
}

/** @param {string} search */
async function findIds(search) {
  if (!search) {
    return undefined;
  }
  const page = await call("GET", "/products", { query: { search, limit: 100 } });
  noteProducts(page);
  return new Set(idsOf(page.products));
}

/** @param {Product[]} products @param {string} search @param {Record<Facet, string>} selection @param {Set<string>} [foundIds] */
function filter(products, search, selection, foundIds) {
  const matches = matcherOf(search);
  const tests = FACETS.filter((facet) => selection[facet]).map((facet) => testOf(facet, selection[facet]));
  return products.filter(
    (product) => tests.every((test) => test(product)) && (matches(product) || foundIds?.has(product.product_id)),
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
    margin: by(margin, lowest),
    newest: by((product) => -Date.parse(String(product.created_at)), lowest),
  };
}

function noProducts() {
  const mayCreate = may("create_product");
  return h(
    Empty,
    { title: t("empty"), text: mayCreate ? t("empty_text") : undefined },
    mayCreate && h("a", { class: "button quiet", href: href("import") }, t("import")),
  );
}

/** @param {string} search */
const createWithBarcode = (search) =>
  may("create_product") &&
  /^\d{8,14}$/.test(search) &&
  h("a", { class: "button quiet", href: `${href("products", "new")}?barcode=${search}` }, t("create_with_barcode"));
