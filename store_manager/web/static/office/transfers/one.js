// One transfer: where its goods are, and the steps that it can take.

import { call, callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { money } from "../../ui/formats.js";
import { locationName, worksAt } from "../../ui/locations.js";
import { Action, Notice, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { useCounting } from "../consignments/counting.js";
import { itemOf, sumOf } from "../consignments/lines.js";
import { ClosingDialog, changeDay, facts, history, linkButton, requireOpen, useSteps } from "../consignments/parts.js";
import { nameCell } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"Transfer">} Transfer */
/** @typedef {Transfer["items"][number]} Line */

const t = texts("transfers");
const shared = texts("consignments");

/** @param {Transfer} transfer */
export const routeOf = ({ from, to }) => `${locationName(from)} → ${locationName(to)}`;

/** @param {{ transfer: Transfer, reload: () => Promise<void> }} props */
export function OneTransfer({ transfer, reload }) {
  const { transfer_id, status, from, to, items, version } = transfer;
  const path = { transfer_id };
  const names = { from: locationName(from), to: locationName(to) };
  const [isClosing, setClosing] = useState(false);
  const { make, notice } = useSteps("transfers", transfer, reload);
  const isDraft = status === "DRAFT";
  const wasSent = transfer.steps.some((step) => step.action === "DISPATCH");
  const maySend = may("dispatch_transfer") && worksAt(from);

  async function dispatch() {
    requireOpen(from, to);
    const question = { title: t("dispatch_question", names), text: t("dispatch_text", names), action: t("dispatch") };
    const step = () => callOnce("POST", "/transfers/{transfer_id}/dispatch", { path, version });
    if ((await confirm(question)) && (await make(step))) {
      notify(t("dispatched"));
    }
  }

  /** @param {string | null} note */
  const close = (note) =>
    make(() => callOnce("POST", "/transfers/{transfer_id}/closing", { path, version, body: { note } }));

  /** @param {"sent_value" | "lost_value" | "in_transit_value"} name */
  function totalOf(name) {
    const value = sumOf(items.map((line) => line[name]));
    return value && Number(value) > 0 ? money(value) : null;
  }

  /** @param {string} name @param {(line: Line) => number} unitsOf */
  const column = (name, unitsOf, isWide = false) => ({
    title: t(name),
    isNumber: true,
    isWide,
    cell: (/** @type {Line} */ line) => showUnits(unitsOf(line), itemOf(line)),
  });
  const closing = isDraft ? shared("give_up") : t("close");
  const [hasRecalls, hasLosses] = [items.some((line) => line.recalled), items.some((line) => line.lost)];
  const lostValue = totalOf("in_transit_value");
  return [
    h(
      "div",
      { class: "card stack" },
      facts("transfers", transfer, [
        [t("from"), names.from],
        [t("to"), names.to],
        [t("value"), totalOf("sent_value")],
        [t("lost_value"), totalOf("lost_value")],
      ]),
      notice,
      wasSent && items.some((line) => line.sent < Number(line.quantity)) && h(Notice, { kind: "warn" }, t("sent_less")),
      isDraft && h("p", { class: "soft" }, t(maySend ? "draft_text" : "draft_waits", names)),
      hasLosses &&
        may("receive_transfer") &&
        h(
          "div",
          { class: "buttons" },
          worksAt(to) && linkButton(href("transfers", transfer_id, "receive"), t("turned_up")),
          maySend && linkButton(href("transfers", transfer_id, "recall"), shared("recall_title")),
        ),
      status !== "CLOSED" &&
        h(
          "div",
          { class: "buttons" },
          isDraft && maySend && h(Action, { run: dispatch }, t("dispatch")),
          isDraft && may("change_transfer") && linkButton(href("transfers", transfer_id, "edit"), shared("edit_title")),
          !isDraft &&
            may("receive_transfer") &&
            worksAt(to) &&
            linkButton(href("transfers", transfer_id, "receive"), shared("receive_title"), true),
          !isDraft && maySend && linkButton(href("transfers", transfer_id, "recall"), shared("recall_title")),
          !isDraft &&
            may("change_transfer") &&
            changeDay(transfer, (expected_on) =>
              make(() => call("PATCH", "/transfers/{transfer_id}", { path, version, body: { expected_on } })),
            ),
          may("close_transfer") &&
            h("button", { type: "button", class: "danger", onClick: () => setClosing(true) }, closing),
        ),
    ),
    table({
      label: shared("lines"),
      rows: items,
      columns: [
        { title: shared("product"), cell: (line) => nameCell(itemOf(line), "products") },
        wasSent ? column("sent", (line) => line.sent, hasRecalls) : column("quantity", (line) => Number(line.quantity)),
        wasSent && column("arrived", (line) => line.arrived - line.recalled),
        hasRecalls && column("recalled", (line) => line.recalled),
        hasLosses && column("lost", (line) => line.lost),
        status === "SENT" && column("in_transit", (line) => line.in_transit),
      ],
    }),
    history("transfers", transfer),
    isClosing &&
      h(
        ClosingDialog,
        {
          title: isDraft ? shared("give_up_question") : t("close_question"),
          action: closing,
          close,
          onClose: () => setClosing(false),
        },
        !isDraft && [
          h("p", null, t("close_text")),
          h(
            "ul",
            null,
            items
              .filter((line) => line.in_transit > 0)
              .map((line) =>
                h("li", null, shared("item", { name: line.name, quantity: showUnits(line.in_transit, itemOf(line)) })),
              ),
          ),
          lostValue && h("p", null, t("close_value", { amount: lostValue })),
        ],
      ),
  ];
}

/** Goods reach the destination, or come back to the source. @param {{ transfer: Transfer, step: "receive" | "recall", reload: () => Promise<void> }} props */
export function Arrival({ transfer, step, reload }) {
  const place = step === "receive" ? transfer.to : transfer.from;
  const path = { transfer_id: transfer.transfer_id };
  const counting = useCounting({
    area: "transfers",
    step,
    consignment: transfer,
    place,
    reload,
    limitOf: (line) => line.in_transit + line.lost,
    send: ({ body, ...options }) =>
      call("POST", "/transfers/{transfer_id}/arrivals", {
        ...options,
        path,
        body: {
          ...body,
          items: body.items.map(({ product_id, quantity = 0 }) => ({ product_id, quantity })),
          location: place,
        },
      }),
  });
  return [h("p", null, h("strong", null, t("goes_to", { name: locationName(place) }))), counting];
}
