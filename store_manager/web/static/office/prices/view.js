// Lowers or raises the prices of a category, with a preview and a way back.

import { confirm } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { number } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { isChain, LocationSelect, locationName, MAIN, useLocation } from "../../ui/locations.js";
import { Action, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { explainProblem, listChanges, undoBatches } from "../goods/batches.js";
import { nameCell, nameOf, salePriceOf } from "../goods/catalogue.js";
import { CategorySelect } from "../goods/category-select.js";
import { changeTable } from "../goods/change-table.js";
import { showPrice } from "../goods/units.js";
import { apply, preview, previewAt, REFERENCE } from "./changes.js";

/** @import { Plan, Row } from "./changes.js" */
/** @import { Change } from "../goods/batches.js" */

const t = texts("prices");

export function View() {
  const form = useForm({ category: "", direction: "lower", percent: "" });
  const [previewed, setPreviewed] = useState(
    /** @type {{ plan: Plan, typed: object, location: string } | null} */ (null),
  );
  const [outcome, setOutcome] = useState({ good: "", warn: "" });
  const location = useLocation();
  const changes = useLoad(() => listChanges(REFERENCE), []);
  // A preview holds only for what was typed when it was made.
  const plan = previewed?.typed === form.values && previewed.location === location ? previewed.plan : null;

  /** @param {Record<string, any>} values */
  async function onSubmit({ category, direction, percent }) {
    if (!category) {
      throw new Mistake(t("category_missing"));
    }
    const isLower = direction === "lower";
    const title = `${category} ${isLower ? "−" : "+"}${number(percent)} %`;
    setOutcome({ good: "", warn: "" });
    const change = (isLower ? -1 : 1) * Number(percent);
    const made = await (location === MAIN
      ? preview(category, change, title)
      : previewAt(location, category, change, `${title}, ${locationName(location)}`));
    setPreviewed({ plan: made, typed: form.values, location });
  }

  /** @param {Plan} chosen @param {number} count */
  async function book(chosen, count) {
    const refused = await apply(chosen).finally(changes.reload);
    const names = refused.map((row) => nameOf(row.product)).join(", ");
    setOutcome({ good: t("changed", { count: count - refused.length }), warn: names && t("not_changed", { names }) });
    form.set({ percent: "" });
  }

  /** @param {Change} change */
  async function undo({ title, batches }) {
    if (await confirm({ title: t("undo_question", { title }), text: t("undo_text"), action: t("undo") })) {
      const kept = await undoBatches(batches.map((batch) => batch.batch_id));
      setOutcome({ good: t("undone"), warn: kept.length ? t("kept", { count: kept.length }) : "" });
      setPreviewed(null);
      await changes.reload();
    }
  }

  const directions = ["lower", "raise"].map((one) => [one, t(one)]);
  const max = form.values.direction === "lower" ? 100 : 1000;
  return [
    h(Heading, { title: t("title") }),
    h("p", { class: "soft" }, t("explanation")),
    h(LocationSelect, null),
    isChain() &&
      h("p", { class: "soft" }, t(location === MAIN ? "at_main" : "at_other", { location: locationName(location) })),
    h(
      "div",
      { class: "card" },
      h(
        Form,
        { form, submit: t("preview"), onSubmit },
        h(
          "div",
          { class: "columns" },
          h(CategorySelect, {
            none: t("choose"),
            value: form.values.category,
            onChange: (category) => form.set({ category }),
          }),
          h(Field, { name: "direction", label: t("direction"), kind: "radio", options: directions }),
          h(Field, { name: "percent", label: t("percent"), kind: "percent", required: true, min: "0.01", max }),
        ),
      ),
    ),
    outcome.good && h(Notice, { kind: "good" }, outcome.good),
    outcome.warn && h(Notice, { kind: "warn" }, outcome.warn),
    plan && h(Preview, { plan, book }),
    loaded(changes, (rows) => rows.length > 0 && [h("h2", null, t("latest")), changeTable(rows, undo)]),
  ];
}

/** @param {{ plan: Plan, book: (plan: Plan, count: number) => Promise<void> }} props */
function Preview({ plan, book }) {
  const rows = plan.parts.flatMap((part) => part.rows).sort((a, b) => a.product.name.localeCompare(b.product.name));
  const count = rows.length;
  const [refused] = plan.refused;
  /** @param {Row} row */
  const productCell = ({ product }) => [
    nameCell(product),
    salePriceOf(product) && h("span", { class: "mark warn" }, t("on_sale")),
  ];
  return [
    h(Notice, null, count ? t("would_change", { count }) : t("nothing_changes")),
    refused &&
      h(
        Notice,
        { kind: "warn" },
        t("refused", { count: plan.refused.length, reason: explainProblem(refused.problem) }),
      ),
    count > 0 && [
      h("div", { class: "buttons" }, h(Action, { run: () => book(plan, count) }, t("apply", { count }))),
      table({
        label: t("preview"),
        rows,
        columns: [
          { title: t("product"), cell: productCell },
          { title: t("old"), isNumber: true, cell: (row) => showPrice(row.from, row.product) },
          { title: t("new"), isNumber: true, cell: (row) => h("strong", null, showPrice(row.to, row.product)) },
        ],
      }),
    ],
  ];
}
