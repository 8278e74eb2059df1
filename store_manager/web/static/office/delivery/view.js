// Receives goods.

import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { LocationChip } from "../../ui/list/chips.js";
import { useLoad } from "../../ui/loading.js";
import { isChain, locationName, MAIN, useLocation } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { sendBatch } from "../goods/batches.js";
import { TallyView } from "../goods/tally-view.js";
import { parseUnits } from "../goods/units.js";
import { icon } from "../icons.js";
import { FileImport } from "../import/file.js";
import { Finding } from "../section.js";

const t = texts("delivery");

const OF_INVOICE = / № .* \(\d{4}\)$/;
const RECENT_MS = 7 * 24 * 3600 * 1000;

/** @type {import("../goods/tally-view.js").Send} */
const send = (lines, reference, key, action_id) =>
  sendBatch(
    "adjustments",
    {
      action_id,
      reference: reference.trim() || undefined,
      lines: lines.map(({ product, typed, location, supplierId, cost, expiresOn }) => ({
        product_id: product.product_id,
        delta: Number(parseUnits(typed, product)),
        location,
        unit_cost: cost,
        supplier_id: supplierId,
        expires_on: expiresOn,
        reason: /** @type {const} */ ("RECEIVED"),
      })),
    },
    { key },
  );

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [part] }) {
  const mayRead = may("read_spreadsheet");
  if (part === "file" && mayRead) {
    return h(Document, null);
  }
  const buttons = mayRead && linkButton(href("delivery", "file"), t("from_file"));
  return h(TallyView, { send, buttons }, h(Expected, null), h(Invoiced, null));
}

/** A supplier's document takes the place of the scans. */
function Document() {
  const location = useLocation();
  return h(
    "div",
    { class: "stack import" },
    h(Heading, { title: t("file_title"), back: [href("delivery"), t("title")] }, h(LocationChip, null)),
    h(FileImport, { key: location, only: "delivery", location: location === MAIN ? "" : location }),
  );
}

/** Return the references of the recent invoices whose goods are in the stock, at least in part. */
async function listInvoiced() {
  if (!may("list_actions")) {
    return [];
  }
  const { actions } = await call("GET", "/actions", { query: { limit: 100 }, quiet: true });
  const recent = actions.filter(
    (one) => OF_INVOICE.test(one.reference ?? "") && Date.now() - Date.parse(one.created_at) < RECENT_MS,
  );
  return [...new Set(recent.filter((one) => one.undone !== "all").map((one) => one.reference))];
}

/** An invoice may come before its goods, which must not be scanned in a second time. */
function Invoiced() {
  const { data: references = [] } = useLoad(listInvoiced, []);
  return (
    references.length > 0 &&
    h("div", { class: "card" }, h(Finding, { kind: "warn" }, t("invoiced", { references: references.join(", ") })))
  );
}

/** Goods that were ordered or sent belong on their document, or else they would still count as incoming. */
function Expected() {
  const location = useLocation();
  const { data: links = [] } = useLoad(async () => {
    const options = { query: { location, status: /** @type {const} */ ("SENT"), limit: 100 }, quiet: true };
    const orders = may("receive_purchase_order")
      ? (await call("GET", "/purchase-orders", options)).purchase_orders
      : [];
    const transfers = isChain() && may("receive_transfer") ? (await call("GET", "/transfers", options)).transfers : [];
    return [
      ...orders.map((one) => [
        href("purchases", one.purchase_order_id, "receive"),
        `${one.supplier_name}, ${one.number}`,
      ]),
      ...transfers
        .filter((one) => one.to === location)
        .map((one) => [href("transfers", one.transfer_id, "receive"), `${locationName(one.from)}, ${one.number}`]),
    ];
  }, [location]);
  return (
    links.length > 0 &&
    h(
      "details",
      { class: "card expected-goods" },
      h("summary", null, icon("truck"), t("expected", { count: links.length })),
      h("p", null, t("expected_text")),
      h(
        "div",
        { class: "buttons" },
        links.map(([address, text]) => linkButton(address, text)),
      ),
    )
  );
}
