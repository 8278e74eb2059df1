// Counts on the tab Orders how many orders can be picked up here.

import { call } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { h, useEffect, useRef } from "../../ui/preact.js";
import { useRoute } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";

const REFRESH_MS = 60_000;
const MAX_COUNTED = 20;

/** The tab names this element as its description. */
export const READY_BADGE_ID = "ready-orders";

/** @param {{ till: import("../till.js").Till }} props */
export function ReadyBadge({ till }) {
  const mayRead = till.isOnline && till.may("list_orders");
  const query = { waiting: false, location: till.location, limit: MAX_COUNTED };
  const { data, reload } = useLoad(
    async () => (mayRead ? call("GET", "/orders", { query, quiet: true }) : null),
    [mayRead, till.location],
  );
  useEffect(() => {
    const timer = setInterval(() => document.hidden || reload(), REFRESH_MS);
    return () => clearInterval(timer);
  }, []);
  // A clerk who leaves a view may have received goods there, or handed an order over.
  const place = useRoute().parts.join("/");
  const formerPlace = useRef(place);
  useEffect(() => {
    if (formerPlace.current !== place) {
      formerPlace.current = place;
      reload();
    }
  }, [place]);
  const count = data?.orders.length ? `${data.orders.length}${data.next ? "+" : ""}` : "";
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
