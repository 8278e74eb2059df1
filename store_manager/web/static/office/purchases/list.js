import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { isChain, locationName } from "../../ui/locations.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { useList } from "../consignments/list.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("purchases");

/** Return the supplier, and in a chain where the goods go. @param {Schema<"PurchaseOrder">} order */
export const partiesOf = ({ supplier_name, location }) =>
  isChain() ? `${supplier_name} → ${locationName(location)}` : String(supplier_name);

/** The open purchase orders, or all those of one supplier. @param {{ supplierId?: string }} props */
export const OrderList = ({ supplierId }) =>
  useList({
    area: "purchases",
    status: supplierId ? "" : "OPEN",
    load: async (query) => {
      const page = await call("GET", "/purchase-orders", { query: { ...query, supplier_id: supplierId } });
      return { rows: page.purchase_orders, next: page.next };
    },
    isOnCard: Boolean(supplierId),
    parties: supplierId
      ? isChain() && { title: texts("ui")("location"), cell: (order) => locationName(order.location) }
      : { title: t("supplier"), cell: partiesOf },
    columns: [
      may("report_margins") && {
        title: t("total"),
        isNumber: true,
        place: "figure",
        cell: ({ total }) => total && money(total),
      },
    ],
  });
