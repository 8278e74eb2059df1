// Chooses the deliveries that a bill charges, and the returns that it credits.

import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { nothing } from "../record-lists.js";
import { useDeliveries } from "./deliveries.js";
import { deliveryName, deliveryNote, deliveryValue, isUnmatched } from "./parts.js";

/** @import { Delivery } from "./parts.js" */

const t = texts("bills");

/**
 * `first` are offered in any case: those that the bill has, or that a link names.
 * @param {{ supplierId: string, kind: string, first: Delivery[], chosen: Delivery[], onChange: (chosen: Delivery[]) => void }} props
 */
export function DeliveryChoice({ supplierId, kind, first, chosen, onChange }) {
  const pages = useDeliveries(supplierId);
  const balance = useLoad(
    () => call("GET", "/suppliers/{supplier_id}/balance", { path: { supplier_id: supplierId } }),
    [],
  );
  const isBill = kind === "BILL";

  /** @param {Delivery} delivery */
  function drawChoice(delivery) {
    const others = chosen.filter((one) => one.delivery_id !== delivery.delivery_id);
    const checked = others.length < chosen.length;
    const isExpected = delivery.kind === "RETURN" && isUnmatched(delivery);
    const amount = isExpected ? money(`${isBill ? "-" : ""}${delivery.expected_credit}`) : deliveryValue(delivery);
    return h(
      "li",
      { key: delivery.delivery_id },
      h(
        "label",
        { class: "check" },
        h("input", { type: "checkbox", checked, onChange: () => onChange(checked ? others : [...others, delivery]) }),
        h(
          "span",
          { class: "named" },
          deliveryName(delivery),
          h("span", { class: "soft small" }, deliveryNote(delivery)),
        ),
        h("span", { class: "number" }, amount),
      ),
    );
  }

  /** @param {Delivery[]} found */
  function draw(found) {
    const open = [...(isBill ? found : []), ...(balance.data?.returns ?? [])].filter(isUnmatched);
    const offered = [...new Map([...first, ...open].map((one) => [one.delivery_id, one])).values()];
    const older = h("button", { type: "button", class: "quiet", onClick: pages.loadMore }, t("older"));
    return [
      offered.length ? h("ul", { class: "delivery-choice" }, offered.map(drawChoice)) : nothing(t(`no_choice_${kind}`)),
      isBill && pages.hasMore && h("div", { class: "buttons" }, older),
    ];
  }

  return loaded(balance, () => loaded(pages, draw));
}
