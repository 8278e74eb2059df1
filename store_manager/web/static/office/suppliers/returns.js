// Goods go back to a supplier without a purchase order: a new return, and the page of one.

import { call, callOnce, Refused } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { dateTime, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useLeaveQuestion } from "../../ui/leaving.js";
import { LocationChip } from "../../ui/list/chips.js";
import { useLoad } from "../../ui/loading.js";
import { isChain, locationName, useLocation } from "../../ui/locations.js";
import { Action, notify } from "../../ui/notice.js";
import { h, useLayoutEffect, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { billLinks, readDelivered } from "../bills/deliveries.js";
import { deliveryMark, mark, mayBill } from "../bills/parts.js";
import { numberInput, quantityInput } from "../consignments/draft.js";
import { addUnits, itemOf, parseQuantity } from "../consignments/lines.js";
import { input, nameProducts } from "../consignments/parts.js";
import { askingAboutReserved } from "../consignments/reserved.js";
import { nameCell, nameOf } from "../goods/catalogue.js";
import { focusPicker, Picker } from "../goods/picker.js";
import { isMeant, removeButton, scanPrompt } from "../goods/tally-view.js";
import { usePictured } from "../goods/thumbnails.js";
import { costLabel, parseCost, showCost, showUnits } from "../goods/units.js";
import { columns, factList, loadedRecord, RecordPage } from "../record.js";
import { Section } from "../section.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { DraftLine, Item } from "../consignments/lines.js" */

const t = texts("bills");
const shared = texts("consignments");
const goods = texts("goods");

/** @param {{ supplierId: string }} props */
export function NewReturn({ supplierId }) {
  const supplier = useLoad(
    () => call("GET", "/suppliers/{supplier_id}", { path: { supplier_id: supplierId } }),
    [],
  ).data;
  const place = useLocation();
  const [lines, setLines] = useState(/** @type {DraftLine[]} */ ([]));
  const [note, setNote] = useState("");
  const [isScanning, setScanning] = useState(false);
  const [isSaving, setSaving] = useState(false);
  useLayoutEffect(focusPicker, []);
  useLeaveQuestion(lines.length > 0);

  /** @param {Item} product @param {number | null} units */
  function onPick(product, units) {
    if (product.tracked === false || isSaving) {
      throw new Mistake(goods(isSaving ? "locked" : "untracked"));
    }
    setLines((before) => addUnits(before, product, () => units));
  }

  async function save() {
    const items = lines.map(toItem);
    for (const [index, { quantity }] of items.entries()) {
      if (!(await isMeant(quantity, lines[index].product))) {
        return;
      }
    }
    const body = { supplier_id: supplierId, location: place, items, note: note.trim() || null };
    setSaving(true);
    try {
      const sent = await askingAboutReserved((more) =>
        callOnce("POST", "/supplier-returns", { body: { ...body, ...more } }),
      );
      notify(shared("return_done"));
      location.replace(href("suppliers", "returns", sent.supplier_return_id));
    } catch (error) {
      setSaving(false);
      throw explainRefusal(error, lines);
    }
  }

  /** @param {DraftLine} line */
  function drawLine(line) {
    const { product, cost = "" } = line;
    /** @param {Partial<DraftLine>} changes */
    const change = (changes) =>
      setLines((all) => all.map((one) => (one.product === product ? { ...one, ...changes } : one)));
    const costInput = numberInput(costLabel(product), product, cost, (text) => change({ cost: text }), {
      placeholder: t("usual_cost"),
    });
    return h(
      "li",
      { key: product.product_id },
      nameCell(product),
      h("div", { class: "line-fields" }, quantityInput(line, change), may("report_margins") && costInput),
      removeButton(product, () => setLines((all) => all.filter((one) => one.product !== product)), isSaving),
    );
  }

  const back = [href("suppliers", supplierId), supplier?.name ?? texts("suppliers")("title")];
  return [
    h(Heading, { title: shared("return_title"), back }, h(LocationChip, { disabled: isSaving })),
    h(
      "div",
      { class: "card stack scanned" },
      h(Picker, { onPick, onBusy: setScanning }),
      lines.length === 0
        ? scanPrompt(t("return_first"), t("return_text"))
        : [
            h("ul", { class: "goods-lines" }, lines.map(drawLine)),
            h(
              "div",
              { class: "scanned-end" },
              input(shared("reason"), note, setNote, { maxLength: 500 }),
              h("div", { class: "buttons" }, h(Action, { run: save, disabled: isScanning }, shared("return_book"))),
            ),
          ],
    ),
  ];
}

/** Throws if a line can't be sent. @param {DraftLine} line */
function toItem({ product, quantity: typed, cost = "" }) {
  const quantity = parseQuantity(typed, product);
  const unit_cost = cost.trim() ? parseCost(cost) : undefined;
  if (quantity === null || unit_cost === null) {
    throw new Mistake(goods(quantity === null ? "needs_quantity" : "needs_cost", { name: nameOf(product) }));
  }
  return { product_id: product.product_id, quantity, unit_cost };
}

/** Name the product that a refusal is about. @param {unknown} error @param {DraftLine[]} lines */
function explainRefusal(error, lines) {
  const param = (error instanceof Refused && error.problem.errors?.[0]?.param) || "";
  const line = lines[Number(param.match(/^items\[(\d+)\]\.unit_cost$/)?.[1])];
  return line
    ? new Mistake(goods("needs_cost", { name: nameOf(line.product) }))
    : nameProducts(error, { items: lines.map((one) => one.product) });
}

/** @param {{ id: string }} props */
export function OneReturn({ id }) {
  const path = { supplier_return_id: id };
  const pictured = usePictured();
  const load = useLoad(async () => {
    const sent = await call("GET", "/supplier-returns/{supplier_return_id}", { path });
    const query = { delivery_id: sent.delivery_id };
    const [delivery] = mayBill("list_delivered_items") ? await readDelivered(String(sent.supplier_id), query) : [];
    return { sent, delivery: /** @type {Schema<"DetailedDelivery"> | undefined} */ (delivery) };
  }, []);

  async function recall() {
    if (await confirm({ title: t("recall_question"), text: t("recall_text"), action: t("recall") })) {
      await callOnce("POST", "/supplier-returns/{supplier_return_id}/recall", { path }).finally(load.reload);
    }
  }

  return loadedRecord(load, [href("suppliers"), texts("suppliers")("title")], ({ sent, delivery }) => {
    const supplierId = String(sent.supplier_id);
    const lines = table({
      label: shared("lines"),
      rows: sent.items,
      columns: [
        { title: shared("product"), cell: (line) => pictured(itemOf(line), nameCell(itemOf(line), "products")) },
        {
          title: texts("purchases")("returned"),
          isNumber: true,
          cell: (line) => showUnits(line.returned, itemOf(line)),
        },
        Boolean(delivery) && {
          title: goods("unit_cost"),
          isNumber: true,
          cell: (line) => showCost(line.unit_cost, itemOf(line)),
        },
      ],
    });
    const mayRecall = may("recall_supplier_return") && !sent.was_recalled && !delivery?.bills.length;
    return h(
      RecordPage,
      {
        back: [href("suppliers", supplierId), String(sent.supplier_name)],
        title: t("return_one", { number: sent.number }),
        marks: sent.was_recalled ? mark([t("recalled"), ""]) : delivery && deliveryMark(delivery),
        note: sent.supplier_name,
        actions: delivery && billLinks(supplierId, delivery),
        menu: mayRecall && h(Action, { run: recall }, t("recall")),
        figures:
          delivery && !sent.was_recalled
            ? [
                { label: t("before_tax"), value: money(String(delivery.value)) },
                { label: t("expected_credit"), value: money(String(delivery.expected_credit)) },
              ]
            : [],
      },
      columns(
        h(Section, { title: shared("lines"), class: "ordered-lines" }, lines),
        h(
          Section,
          { title: texts("records")("details") },
          factList([
            [
              shared("created"),
              [dateTime(String(sent.created_at)), signedBy(sent.created_by)].filter(Boolean).join(", "),
            ],
            [texts("ui")("location"), isChain() && locationName(sent.location)],
            [shared("note"), sent.note],
          ]),
        ),
      ),
    );
  });
}
