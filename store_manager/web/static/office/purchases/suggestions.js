// What to reorder, by supplier, with each product's stock and recent sales.

import { sum, toDecimal } from "../../shared/amounts.js";
import { compareNames } from "../../shared/sizes.js";
import { call, callOnce, Refused } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip, LocationChip } from "../../ui/list/chips.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { useLocation } from "../../ui/locations.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useEffect, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may, shop } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { language, texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { amountOf } from "../consignments/lines.js";
import { nameCell } from "../goods/catalogue.js";
import { usePictured } from "../goods/thumbnails.js";
import { showCost, showUnits, unitsInput } from "../goods/units.js";
import { Section } from "../section.js";
import { findOrAddSupplier } from "../suppliers/form.js";
import { linesTotal, packsCell } from "./one.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"ReorderSuggestion"> & import("../goods/units.js").Measured} Suggestion */
/** @typedef {{ suggestions: Suggestion[], next: string | null }} Page */
/** @typedef {{ location: string, days: number }} Basis */

const t = texts("purchases");
const PERIODS = [7, 14, 30, 90, 365];
const MAX_LINES = 500;

/** @param {{ back: string[] }} props */
export function Suggestions({ back }) {
  const pictured = usePictured();
  const location = useLocation();
  const state = useListState({ days: ["30", ...PERIODS.map(String)] });
  const days = Number(state.values.days);
  const load = useLoad(async () => {
    const [page, drafts] = await Promise.all([
      readPage({ location, days }, null),
      call("GET", "/purchase-orders", { query: { location, status: "DRAFT", limit: 100 } }),
    ]);
    return { ...page, drafts: drafts.purchase_orders };
  }, [location, days]);
  // The first page is shown while the others are read.
  useEffect(() => {
    const first = load.data;
    if (first?.next) {
      load.run(async () => ({ ...first, ...(await readRest({ location, days }, first)) }));
    }
  }, [load.data]);
  const chips = h(
    "div",
    { class: "list-chips" },
    h(LocationChip, null),
    h(Chip, {
      label: t("period"),
      ...state.bind("days"),
      options: PERIODS.map((count) => [String(count), t("sales_of_days", { count })]),
    }),
  );
  return [
    h(Heading, { title: t("suggestions"), back }, chips),
    load.data?.next && !load.error && h(Notice, null, t("suggestions_in_part")),
    loaded(load, ({ suggestions, next, drafts }) =>
      suggestions.length === 0 && !next
        ? h(
            Empty,
            { title: t("nothing_to_order"), text: t("nothing_to_order_text") },
            h("a", { href: href("stock") }, t("see_low")),
          )
        : groupBySupplier(suggestions).map(([key, rows]) =>
            h(Group, {
              key,
              rows,
              basis: { location, days },
              drafts: drafts.filter((draft) => draft.supplier_id === key),
              isComplete: !next,
              reload: load.reload,
              pictured,
            }),
          ),
    ),
    load.data && explainDays(load.data.suggestions),
  ];
}

/** @param {Basis} basis @param {string | null} cursor */
const readPage = async (basis, cursor) =>
  /** @type {Page} */ (await call("GET", "/reorder-suggestions", { query: { ...basis, cursor, limit: 100 } }));

/** Return the suggestions of a page, with those of all later ones. @param {Basis} basis @param {Page} first @returns {Promise<Page>} */
async function readRest(basis, first) {
  const suggestions = [...first.suggestions];
  for (let { next } = first; next;) {
    const page = await readPage(basis, next);
    suggestions.push(...page.suggestions);
    next = page.next;
  }
  return { suggestions, next: null };
}

/** Those that can be ordered come first. @param {Suggestion[]} suggestions */
function groupBySupplier(suggestions) {
  /** @type {Map<string, Suggestion[]>} */
  const groups = new Map();
  for (const one of suggestions) {
    const key = one.supplier_id ?? one.supplier?.toLowerCase() ?? "";
    groups.set(key, [...(groups.get(key) ?? []), one]);
  }
  const sortKey = (/** @type {Suggestion} */ one) =>
    `${one.supplier_id ? "a" : one.supplier ? "b" : "c"} ${one.supplier}`;
  return [...groups].sort(([, [a]], [, [b]]) => sortKey(a).localeCompare(sortKey(b), language));
}

/**
 * Return a quantity, and below it the further ones that are not zero.
 * @param {Suggestion} row @param {number | null} units @param {("incoming" | "short" | "sent")[]} others
 */
function unitsCell(row, units, others) {
  const notes = others
    .filter((name) => row[name])
    .map((name) => t(`units_${name}`, { units: showUnits(Number(row[name]), row) }));
  return [
    units === null ? "—" : showUnits(units, row),
    notes.map((note) => h("div", { class: "soft small units-note" }, note)),
  ];
}

/** Return the quantities of the columns that a phone leaves out. @param {Suggestion} row */
function describeUnits(row) {
  const names = /** @type {const} */ (["available", "incoming", "short", "sold", "sent"]);
  return names
    .filter((name) => name === "available" || row[name])
    .map((name) => t(`units_${name}`, { units: showUnits(Number(row[name]), row) }))
    .join(" · ");
}

/** @param {Suggestion} row */
const describeLevels = (row) =>
  t(row.reason === "LEVELS" ? "levels" : `levels_from_${row.reason.toLowerCase()}`, {
    point: showUnits(Number(row.point), row),
    target: showUnits(Number(row.target), row),
  });

/** Say how sales give the levels. Where suppliers differ in their days, name them. @param {Suggestion[]} rows */
function explainDays(rows) {
  /** @type {Map<string, Set<string>>} */
  const suppliersByText = new Map();
  for (const row of rows.filter((one) => one.reason === "SALES")) {
    const text = t("days_covered", { wait: Number(row.lead_days) + Number(row.safety_days), cover: row.cover_days });
    suppliersByText.set(text, (suppliersByText.get(text) ?? new Set()).add(row.supplier ?? t("no_supplier")));
  }
  return [...suppliersByText].map(([text, names]) =>
    h("p", { class: "soft small" }, suppliersByText.size > 1 && `${[...names].join(", ")} · `, text),
  );
}

/** @param {Suggestion[]} rows */
function totalOf(rows) {
  const places = shop()?.decimal_places ?? 2;
  const amounts = rows.map((row) => {
    const product = { ...row, options: null, price_per: row.price_per ?? undefined };
    return amountOf({ product, quantity: unitsInput(row.quantity, row), cost: row.unit_cost ?? "" }, places) ?? 0n;
  });
  return money(toDecimal(sum(amounts), places));
}

/** @param {{ rows: Suggestion[], basis: Basis, drafts: Schema<"PurchaseOrder">[], isComplete: boolean, reload: () => Promise<void>, pictured: ReturnType<typeof usePictured> }} props */
function Group({ rows, basis, drafts, isComplete, reload, pictured }) {
  const { supplier, supplier_id } = rows[0];
  /** What the person has ticked or unticked. */
  const [ticks, setTicks] = useState(/** @type {Record<string, boolean>} */ ({}));
  const seesCosts = may("report_margins");
  const lacksCost = (/** @type {Suggestion} */ row) => seesCosts && row.unit_cost === null;
  const drafted = new Set(drafts.flatMap((draft) => draft.items.map((line) => line.product_id)));
  const isChosen = (/** @type {Suggestion} */ row) =>
    !lacksCost(row) && (ticks[row.product_id] ?? !drafted.has(row.product_id));
  const mayDraft = may("draft_reorder") && Boolean(supplier_id || (supplier && may("create_supplier")));

  async function createDraft() {
    const product_ids = rows.filter(isChosen).map((row) => row.product_id);
    if (product_ids.length === 0 || product_ids.length > MAX_LINES) {
      throw new Mistake(
        product_ids.length ? texts("consignments")("too_many_lines", { limit: MAX_LINES }) : t("none_chosen"),
      );
    }
    try {
      const orderedFrom = supplier_id ?? (await findOrAddSupplier(String(supplier)));
      const body = { ...basis, supplier_id: orderedFrom, product_ids };
      go("purchases", (await callOnce("POST", "/reorder-suggestions/draft", { body })).purchase_order_id);
    } catch (error) {
      if (error instanceof Refused && ["CONFLICT", "REFERENCE_INVALID"].includes(error.code) && seesCosts) {
        await reload();
        throw new Mistake(t("suggestions_changed"));
      }
      throw error;
    }
  }

  /** @param {Suggestion} row */
  const tick = (row) =>
    h("input", {
      type: "checkbox",
      checked: isChosen(row),
      disabled: lacksCost(row),
      "aria-label": t("order_product", { name: row.name }),
      onChange: (event) => setTicks({ ...ticks, [row.product_id]: event.currentTarget.checked }),
    });
  /** @param {Suggestion} row */
  const describe = (row) => [
    nameCell({ ...row, options: null }, "products"),
    h("div", { class: "soft small narrow" }, describeUnits(row)),
    h("div", { class: "soft small wide" }, describeLevels(row)),
    lacksCost(row) && h("span", { class: "failure" }, t("lacks_cost")),
    drafted.has(row.product_id) && h("span", { class: "mark" }, t("is_drafted")),
  ];
  const button =
    mayDraft &&
    isComplete &&
    h(Action, { run: createDraft, "aria-label": t("draft_for", { name: supplier }) }, t("draft"));
  const note = supplier_id
    ? drafts.length > 0 &&
      drafts.map(({ purchase_order_id, number }) => [
        h("a", { href: href("purchases", purchase_order_id) }, t("has_draft", { number })),
        " ",
      ])
    : t(supplier ? "unknown_supplier" : "no_supplier_text");
  return h(
    Section,
    { title: [supplier && avatar({ name: supplier }), supplier ?? t("no_supplier")], note, class: "to-reorder" },
    table({
      label: supplier ?? t("no_supplier"),
      rows: [...rows].sort((a, b) => compareNames(a.name, b.name)),
      keyOf: (row) => row.product_id,
      columns: [
        mayDraft && { title: t("chosen"), hasHiddenTitle: true, cell: tick },
        { title: texts("goods")("product"), cell: (row) => pictured(row, describe(row)) },
        {
          title: t("in_stock"),
          isNumber: true,
          isWide: true,
          cell: (row) => unitsCell(row, row.available, ["incoming", "short"]),
        },
        { title: t("sold"), isNumber: true, isWide: true, cell: (row) => unitsCell(row, row.sold, ["sent"]) },
        { title: t("to_order"), isNumber: true, cell: (row) => packsCell(row.quantity, row.packs, row) },
        seesCosts && {
          title: texts("goods")("unit_cost"),
          isNumber: true,
          isWide: true,
          cell: (row) => showCost(row.unit_cost, row),
        },
      ],
    }),
    (seesCosts || button) &&
      h("div", { class: "to-reorder-end" }, seesCosts && linesTotal(totalOf(rows.filter(isChosen))), button),
  );
}
