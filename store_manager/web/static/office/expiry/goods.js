// Reads the goods that expire soon with their reduced labels, and makes Home's task of them.

import { call } from "../../ui/api.js";
import { isChain, locationName } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { showPrice, showUnits } from "../goods/units.js";
import { MAX_CARD_ROWS } from "../reports/cards.js";
import { named } from "../scope.js";
import { Actions, markOf } from "./actions.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"ExpiringLine"> & { labels: Schema<"ReducedLabel">[] }} Line */

const t = texts("expiry");

/** Return the valid labels of a location. @param {string} location */
export const readLabels = async (location) =>
  may("list_reduced_labels")
    ? (await call("GET", "/reduced-labels", { query: { location: named(location) } })).labels
    : [];

/** @param {{ location?: string, days?: number, limit: number, cursor?: string }} query */
export async function readExpiring(query) {
  const { goods, ...page } = await call("GET", "/expiring-goods", { query });
  const labels = (await Promise.all([...new Set(goods.map((line) => line.location))].map(readLabels))).flat();
  const rows = goods.map((line) => ({
    ...line,
    labels: labels.filter(
      (one) =>
        one.product_id === line.product_id && one.location === line.location && one.valid_until === line.expires_on,
    ),
  }));
  return { ...page, rows };
}

/** @param {Line} line */
export const keyOf = (line) => `${line.product_id} ${line.location} ${line.expires_on}`;

/** @param {Line} line */
export const describeLabels = (line) =>
  line.labels
    .map((one) => t("reduced_to", { quantity: showUnits(one.quantity, line), price: showPrice(one.price, line) }))
    .join(" · ");

/** @param {Line} line @param {() => unknown} reload */
function drawEntry(line, reload) {
  const notes = [
    t("about", { quantity: showUnits(line.quantity, line) }),
    describeLabels(line),
    isChain() && locationName(line.location),
  ];
  return h(
    "li",
    { key: keyOf(line) },
    h(
      "div",
      { class: "named" },
      h("span", null, nameOf(line)),
      h("span", { class: "soft small" }, notes.filter(Boolean).join(" · ")),
    ),
    markOf(line),
    h(Actions, { line, onDone: reload }),
  );
}

/** @param {import("../home/tasks.js").Place} place @returns {Promise<import("../home/tasks.js").Task | null>} */
export async function readExpiryTask({ location }) {
  const { rows, count, expired } = await readExpiring({ location, limit: MAX_CARD_ROWS });
  if (rows.length === 0) {
    return null;
  }
  return {
    title: t("task", { count }),
    hint: expired > 0 ? t("expired", { count: expired }) : nameOf(rows[0]),
    tone: expired > 0 ? "bad" : "warn",
    draw: (reload) =>
      h(
        "ul",
        { class: "expiring" },
        rows.map((line) => drawEntry(line, reload)),
      ),
    all: href("stock", "expiring"),
  };
}
