// Counts on the tab Orders how many orders can be picked up here.

import { h, useEffect, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

const MAX_COUNTED = 20;

/** The tab names this element as its description. */
export const READY_BADGE_ID = "ready-orders";

/** @param {{ till: import("../till.js").Till }} props */
export function ReadyBadge({ till }) {
  const { lastKnown } = till;
  const [, setDrawnOrders] = useState(lastKnown.orders);
  useEffect(() => {
    const redraw = () => setDrawnOrders(lastKnown.orders);
    lastKnown.listeners.add(redraw);
    redraw();
    return () => void lastKnown.listeners.delete(redraw);
  }, []);
  const ready = till.may("list_orders") ? lastKnown.readyCount : 0;
  const hasMore = ready > MAX_COUNTED || lastKnown.orders?.isPartial;
  const count = ready ? `${Math.min(ready, MAX_COUNTED)}${hasMore ? "+" : ""}` : "";
  const title = count && texts("put-aside")("ready_count", { number: count });
  return h("span", {
    id: READY_BADGE_ID,
    class: "ready-badge",
    hidden: !count,
    "data-count": count,
    "aria-hidden": "true",
    title,
  });
}
