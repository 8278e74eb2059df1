// What to reorder, by supplier, with the reason for each product.

import { call, callOnce, Refused } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { LocationSelect, useLocation } from "../../ui/locations.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { language, texts } from "../../ui/texts.js";
import { nameCell } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";
import { Section } from "../section.js";
import { findOrAddSupplier } from "../suppliers/form.js";
import { packsCell, showCost } from "./one.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"ReorderSuggestion"> & import("../goods/units.js").Measured} Suggestion */
/** @typedef {{ location: string, days: number }} Basis */

const t = texts("purchases");
const PERIODS = [7, 14, 30, 90, 365];
const MAX_LINES = 500;

export function Suggestions() {
  const location = useLocation();
  const [days, setDays] = useState(30);
  const load = useLoad(async () => {
    const [groups, drafts] = await Promise.all([
      readGroups({ location, days }),
      call("GET", "/purchase-orders", { query: { location, status: "DRAFT", limit: 100 } }),
    ]);
    return { groups, drafts: drafts.purchase_orders };
  }, [location, days]);
  return [
    h(
      "div",
      { class: "toolbar" },
      h(LocationSelect, null),
      h(Select, {
        label: t("period"),
        value: String(days),
        options: PERIODS.map((count) => [String(count), t("last_days", { count })]),
        onChange: (value) => setDays(Number(value)),
      }),
    ),
    loaded(load, ({ groups, drafts }) =>
      groups.length === 0
        ? h(
            Empty,
            { title: t("nothing_to_order"), text: t("nothing_to_order_text") },
            h("a", { href: href("stock") }, t("see_low")),
          )
        : groups.map(([key, rows]) =>
            h(Group, {
              key,
              rows,
              basis: { location, days },
              drafts: drafts.filter((draft) => draft.supplier_id === key),
              reload: load.reload,
            }),
          ),
    ),
  ];
}

/** Return all suggestions by supplier. Those that can be ordered come first. @param {Basis} basis */
async function readGroups(basis) {
  /** @type {Map<string, Suggestion[]>} */
  const groups = new Map();
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"ReorderSuggestionPage">} */
    const page = await call("GET", "/reorder-suggestions", { query: { ...basis, cursor, limit: 100 } });
    for (const one of /** @type {Suggestion[]} */ (page.suggestions)) {
      const key = one.supplier_id ?? one.supplier?.toLowerCase() ?? "";
      groups.set(key, [...(groups.get(key) ?? []), one]);
    }
    cursor = page.next;
  } while (cursor);
  const sortKey = (/** @type {Suggestion} */ one) =>
    `${one.supplier_id ? "a" : one.supplier ? "b" : "c"} ${one.supplier}`;
  return [...groups].sort(([, [a]], [, [b]]) => sortKey(a).localeCompare(sortKey(b), language));
}

/** @param {Suggestion} one */
function explainWhy(one) {
  const units = (/** @type {number | null} */ value) => showUnits(Number(value), one);
  const { days, lead_days, safety_days, cover_days } = one;
  const values = { point: units(one.point), target: units(one.target), sold: units(one.sold), days, cover_days };
  return [
    t(one.incoming ? "why_incoming" : "why_available", {
      available: units(one.available),
      incoming: units(one.incoming),
    }),
    ...(one.short ? [t("why_short", { short: units(one.short) })] : []),
    t(one.reason === "LEVELS" ? "why_levels" : "why_sales", {
      ...values,
      wait: Number(lead_days) + Number(safety_days),
    }),
    ...(one.sent ? [t("why_sent", { sent: units(one.sent) })] : []),
  ].join(" ");
}

/** @param {{ rows: Suggestion[], basis: Basis, drafts: Schema<"PurchaseOrder">[], reload: () => Promise<void> }} props */
function Group({ rows, basis, drafts, reload }) {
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
    h("div", { class: "small" }, explainWhy(row)),
    lacksCost(row) && h("span", { class: "failure" }, t("lacks_cost")),
    drafted.has(row.product_id) && h("strong", { class: "small" }, t("is_drafted")),
  ];
  const buttons =
    mayDraft && h(Action, { run: createDraft, "aria-label": t("draft_for", { name: supplier }) }, t("draft"));
  return h(
    Section,
    { title: supplier ?? t("no_supplier"), buttons },
    !supplier_id && h("p", { class: "soft" }, t(supplier ? "unknown_supplier" : "no_supplier_text")),
    drafts.map(({ purchase_order_id, number }) =>
      h(Notice, null, h("a", { href: href("purchases", purchase_order_id) }, t("has_draft", { number }))),
    ),
    table({
      label: supplier ?? t("no_supplier"),
      rows: [...rows].sort((a, b) => a.name.localeCompare(b.name, language, { numeric: true })),
      keyOf: (row) => row.product_id,
      columns: [
        mayDraft && { title: t("chosen"), hasHiddenTitle: true, cell: tick },
        { title: t("product_and_why"), cell: describe },
        { title: t("quantity"), isNumber: true, cell: (row) => packsCell(row.quantity, row.packs, row) },
        seesCosts && {
          title: texts("goods")("unit_cost"),
          isNumber: true,
          isWide: true,
          cell: (row) => showCost(row.unit_cost, row),
        },
      ],
    }),
  );
}
