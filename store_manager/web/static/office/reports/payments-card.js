// How the money of a period was paid: cash, card and the other methods.

import { methodName } from "../../shared/orders/labels.js";
import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { readTakings } from "./accounting.js";
import { card, nothing, outlined, useFigures } from "./cards.js";
import { total } from "./parts.js";

const t = texts("reports");

/** Cash and card keep their colours from day to day. The other methods take turns with three more. @param {string | null} method @param {number} place */
const colourOf = (method, place) => `series-${["CARD", "CASH"].indexOf(method ?? "") + 1 || 3 + (place % 3)}`;

/** @param {import("./cards.js").Scope} scope */
export function PaymentsCard(scope) {
  const load = useFigures(scope, () => readTakings(scope.days));
  return card(texts("shift")("takings"), outlined(load, show), scope.addressOf("takings"));
}

/** @param {Awaited<ReturnType<typeof readTakings>>} report */
function show({ rows, takings }) {
  const taken = rows.filter((row) => Number(row.total) > 0);
  const whole = Number(total(taken, (row) => row.total));
  const ring = { cx: 21, cy: 21, r: 18, pathLength: 100 };
  const arcs = taken.map((row, place) =>
    h("circle", {
      ...ring,
      class: colourOf(row.method, place),
      "stroke-dasharray": `${(100 * Number(row.total)) / whole} 100`,
      "stroke-dashoffset": (-100 * Number(total(taken.slice(0, place), (one) => one.total))) / whole,
    }),
  );
  const entries = rows.map((row, place) =>
    h(
      "li",
      null,
      h("span", { class: `swatch ${colourOf(row.method, place)}` }),
      h("span", null, methodName(row.method)),
      h("span", { class: "number" }, money(row.total)),
    ),
  );
  return [
    h(
      "div",
      { class: "donut" },
      h("svg", { viewBox: "0 0 42 42", "aria-hidden": "true" }, h("circle", ring), arcs),
      h("p", null, h("strong", null, money(takings)), h("span", null, t("with_taxes"))),
    ),
    rows.length ? h("ul", { class: "methods" }, entries) : nothing("no_payments"),
  ];
}
