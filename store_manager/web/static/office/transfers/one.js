// One transfer: where its goods are, and the steps that it can take.

import { announceOrders } from "../../shared/orders/put-aside.js";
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
import {
  ClosingDialog,
  changeDay,
  details,
  figuresOf,
  history,
  linkButton,
  requireOpen,
  stageMark,
  useSteps,
} from "../consignments/parts.js";
import { nameCell } from "../goods/catalogue.js";
import { showUnits } from "../goods/units.js";
import { columns, RecordPage } from "../record.js";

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
  const isSent = status === "SENT";
  const mayReceive = may("receive_transfer");
  /** @param {string} step @param {string} text */
  const link = (step, text, isMain = false) => linkButton(href("transfers", transfer_id, step), text, isMain);
  /** @param {string} label @param {string | null} value */
  const figure = (label, value) => (value ? { label, value } : null);
  const lines = table({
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
  });
  return h(
    RecordPage,
    {
      back: [href("transfers"), t("title")],
      title: t("one", { number: transfer.number }),
      marks: stageMark("transfers", transfer),
      note: routeOf(transfer),
      actions: [
        isDraft && maySend && h(Action, { run: dispatch }, t("dispatch")),
        isSent && mayReceive && worksAt(to) && link("receive", shared("receive_title"), true),
        hasLosses && mayReceive && worksAt(to) && link("receive", t("turned_up")),
      ],
      menu: [
        isDraft && may("change_transfer") && link("edit", shared("edit_title")),
        (isSent || (hasLosses && mayReceive)) && maySend && link("recall", shared("recall_title")),
        isSent &&
          may("change_transfer") &&
          changeDay(transfer, (expected_on) =>
            make(() => call("PATCH", "/transfers/{transfer_id}", { path, version, body: { expected_on } })),
          ),
        status !== "CLOSED" &&
          may("close_transfer") &&
          h("button", { type: "button", class: "danger", onClick: () => setClosing(true) }, closing),
      ],
      figures: [
        figure(t("value"), totalOf("sent_value")),
        figure(t("lost_value"), totalOf("lost_value")),
        ...figuresOf(transfer),
      ],
    },
    notice,
    wasSent && items.some((line) => line.sent < Number(line.quantity)) && h(Notice, { kind: "warn" }, t("sent_less")),
    h("div", { class: "card record-table" }, lines),
    columns(
      history("transfers", transfer),
      details(
        transfer,
        [
          [t("from"), names.from],
          [t("to"), names.to],
        ],
        isDraft && h("p", { class: "soft" }, t(maySend ? "draft_text" : "draft_waits", names)),
      ),
    ),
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
  );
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
          items: body.items.map(({ product_id, quantity = 0, already_counted }) => ({
            product_id,
            quantity,
            already_counted,
          })),
          location: place,
        },
      }).then(announceOrders),
  });
  return [h("p", null, h("strong", null, t("goes_to", { name: locationName(place) }))), counting];
}
