// Leads from each order of a swap to the other.

import { useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { statusMark } from "./labels.js";
import { findOrder, listSwapped } from "./swaps.js";

const t = texts("orders");

/** @param {{ order: import("./refunds.js").Order, view: string }} props */
export function SwapLinks({ order, view }) {
  const links = Object.entries(listSwapped(order)).flatMap(([side, numbers]) =>
    numbers.map((number) => h(SwapLink, { key: side + number, label: t(`swapped_${side}`, { number }), number, view })),
  );
  return links.length > 0 && h("div", { class: "swap-links" }, links);
}

/** It is plain text until the other order is found. @param {{ label: string, number: string, view: string }} props */
function SwapLink({ label, number, view }) {
  const other = useLoad(() => findOrder(number), [number]).data;
  return other ? h("a", { href: href(view, other.order_id) }, label, " ", statusMark(other)) : h("p", null, label);
}
