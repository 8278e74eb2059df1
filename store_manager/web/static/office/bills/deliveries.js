// Deliveries with their costs: the list of a supplier, the lines of one, and those of a purchase order.

import { call } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { money } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { loaded, useLoad, usePages } from "../../ui/loading.js";
import { isChain, locationName } from "../../ui/locations.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { showCost, showUnits } from "../goods/units.js";
import { DialogButton } from "../record.js";
import { nothing } from "../record-lists.js";
import { mayCorrect, RightAmounts } from "./costs.js";
import {
  billName,
  billUrl,
  deliveryMark,
  deliveryName,
  deliveryNote,
  deliveryValue,
  isUnmatched,
  mayBill,
  newBillUrl,
} from "./parts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Pages } from "../../ui/loading.js" */
/** @import { Delivery } from "./parts.js" */

const t = texts("bills");

/** How many purchase orders and other deliveries one request reads. */
const DOCUMENTS = 10;

/** @param {string} supplier_id */
export const useDeliveries = (supplier_id) =>
  usePages(
    async (cursor) => {
      const options = { path: { supplier_id }, query: { cursor, limit: DOCUMENTS } };
      const { deliveries, next } = await call("GET", "/suppliers/{supplier_id}/deliveries", options);
      return { rows: deliveries, next };
    },
    [supplier_id],
  );

/** Return deliveries with their lines. @param {string} supplier_id @param {{ purchase_order_id?: string, delivery_id?: string }} query */
export const readDelivered = async (supplier_id, query) =>
  (await call("GET", "/suppliers/{supplier_id}/deliveries/items", { path: { supplier_id }, query })).deliveries;

/**
 * A row opens the lines of its delivery. `onCorrected` is called when these have got other costs.
 * @param {{ supplierId: string, rows: Delivery[] | Pages<Delivery>, label: string, empty: string, onCorrected?: () => unknown }} props
 */
export function DeliveryList({ supplierId, rows, label, empty, onCorrected }) {
  const [opened, setOpened] = useState(/** @type {Delivery | null} */ (null));
  return [
    list({
      label,
      rows,
      keyOf: (delivery) => delivery.delivery_id,
      onOpen: setOpened,
      empty: nothing(empty),
      columns: [
        {
          title: t("delivery"),
          isLong: true,
          share: 52,
          cell: deliveryName,
          note: (one) => [isChain() && locationName(one.location), deliveryNote(one)].filter(Boolean).join(" · "),
        },
        { title: t("state"), place: "mark", cell: deliveryMark },
        { title: t("cost"), place: "figure", isNumber: true, cell: deliveryValue },
      ],
    }),
    opened && h(DeliveryDialog, { supplierId, delivery: opened, onCorrected, onClose: () => setOpened(null) }),
  ];
}

/** @param {{ supplierId: string, delivery: Delivery, onCorrected?: () => unknown, onClose: () => void }} props */
function DeliveryDialog({ supplierId, delivery, onCorrected, onClose }) {
  const { delivery_id, purchase_order_id, supplier_return_id, number } = delivery;
  const load = useLoad(() => readDelivered(supplierId, { delivery_id }), []);
  const present = load.data?.[0];
  const onSaved = () => Promise.all([load.reload(), onCorrected?.()]);
  const correcting =
    present &&
    mayCorrect(present) &&
    h(DialogButton, {
      label: texts("purchases")("correct_ARRIVAL"),
      dialog: (close) => h(RightAmounts, { items: present.items, onSaved, onClose: close }),
    });
  return h(
    Dialog,
    { title: deliveryName(delivery), closesOutside: true, onClose },
    h("p", { class: "soft" }, deliveryNote(delivery)),
    loaded(load, (found) => found.map(deliveredLines)),
    present?.is_estimated && h("p", { class: "soft" }, t("estimated")),
    h(
      "div",
      { class: "buttons" },
      purchase_order_id && linkButton(href("purchases", purchase_order_id), texts("purchases")("one", { number })),
      supplier_return_id && linkButton(href("suppliers", "returns", supplier_return_id), t("return_one", { number })),
      correcting,
      billLinks(supplierId, delivery),
    ),
  );
}

/** The links to the bills of a delivery, and to the one that it lacks. @param {string} supplier_id @param {Delivery} delivery */
export const billLinks = (supplier_id, delivery) => [
  delivery.bills.map((bill) => linkButton(billUrl({ supplier_id, ...bill }), billName(bill))),
  isUnmatched(delivery) &&
    mayBill("create_bill") &&
    linkButton(newBillUrl(supplier_id, delivery), t(delivery.kind === "RETURN" ? "new_CREDIT_NOTE" : "new_BILL")),
];

/** @param {Schema<"DetailedDelivery">} delivery */
export const deliveredLines = (delivery) => [
  table({
    label: deliveryName(delivery),
    rows: delivery.items,
    columns: [
      { title: texts("consignments")("product"), cell: (item) => item.name },
      { title: texts("consignments")("quantity"), isNumber: true, cell: (item) => showUnits(item.quantity, item) },
      delivery.kind !== "FREIGHT" && {
        title: texts("goods")("unit_cost"),
        isNumber: true,
        cell: (item) => showCost(item.unit_cost, item),
      },
      delivery.items.some((item) => Number(item.freight)) && {
        title: t("freight"),
        isNumber: true,
        isWide: true,
        cell: ({ freight }) => freight && money(freight),
      },
      { title: texts("purchases")("amount"), isNumber: true, cell: ({ value }) => (value ? money(value) : "–") },
    ],
  }),
  h("p", { class: "lines-sum delivered-sum" }, t("before_tax"), " ", h("strong", null, deliveryValue(delivery))),
];
