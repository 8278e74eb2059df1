// The till's shift: the float, cash in and out, its receipts, and the closing.

import { mayOpenWithoutSale, openWithoutSale, reportShutDrawer } from "../../shared/equipment/drawer.js";
import { PaperChoice, printReceipt } from "../../shared/orders/printing.js";
import { CashMovements, drawerFigures, ShiftReport } from "../../shared/shift-report.js";
import { call } from "../../ui/api.js";
import { dateTime, money, time } from "../../ui/formats.js";
import { loaded, useLoad, usePages } from "../../ui/loading.js";
import { Action, Empty, Notice } from "../../ui/notice.js";
import { h, useEffect, useState } from "../../ui/preact.js";
import { go, href, pageUrl } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { signedBy, tillLabel, tillName } from "../../ui/shop-names.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { Alarms } from "../alarms.js";
import { DrawerButton } from "../equipment/view.js";
import { CashDialog, ClosingDialog } from "./dialogs.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Till } from "../till.js" */
/** @import { Shift } from "../../shared/shift-report.js" */

const t = texts("shift");

/** Routes: the open shift, or the report of the shift with a number. @param {{ till: Till, path: string[] }} props */
export function ShiftView({ till, path: [number] }) {
  const { code } = till;
  const tills = till.shop.tills
    .filter((one) => one.till === code || till.choices.includes(one))
    .map((one) => [one.till, tillLabel(one)]);
  const toSettings =
    may("change_shop") &&
    till.isOnline &&
    h("a", { class: "button", href: pageUrl("/office") + href("settings", "tills") }, t("to_settings"));
  const choice = {
    label: t("this_till"),
    value: code ?? "",
    options: code ? tills : [["", t("choose_till")], ...tills],
  };
  return h(
    "div",
    { class: "stack shift" },
    h(Alarms, { till }),
    !number && till.isEvictable && h(Notice, { kind: "warn" }, texts("counter")("evictable")),
    tills.length === 0 && h(Empty, { title: t("no_tills"), text: t("no_tills_text") }, toSettings),
    !number &&
      (tills.length > 1 || (tills.length === 1 && !code)) &&
      h(Select, { ...choice, onChange: (one) => till.chooseTill(one) }),
    code &&
      (number
        ? h(Report, { code, shift: Number(number) })
        : h(OpenShift, { key: code, code, waitingSales: till.waitingSales })),
    !number &&
      h(
        "div",
        { class: "buttons" },
        h(DrawerButton, null),
        h("a", { class: "button quiet", href: href("equipment") }, texts("equipment")("link")),
      ),
  );
}

/** @param {{ code: string, shift: number }} props */
function Report({ code, shift }) {
  const load = useLoad(
    () => call("GET", "/tills/{till}/shifts/{shift}", { path: { till: code, shift } }),
    [code, shift],
  );
  return [
    h("a", { class: "back", href: href("shift") }, h("span", { "aria-hidden": "true" }, "‹ "), t("to_open_shift")),
    loaded(load, (report) => h(ShiftReport, { shift: report, reload: load.reload })),
  ];
}

/** @param {{ code: string, waitingSales: number }} props */
function OpenShift({ code, waitingSales }) {
  const load = useLoad(async () => (await call("GET", "/tills/{till}", { path: { till: code } })).open_shift, [code]);
  // A dialog keeps the shift that it was opened for, so that a repeated request can't reach the next shift.
  const [dialog, setDialog] = useState(
    /** @type {{ kind: "FLOAT" | "IN" | "OUT" | "close", shift: Shift } | null} */ (null),
  );
  useEffect(() => void (load.data && load.reload()), [waitingSales]);

  async function onClose() {
    await load.reload();
    setDialog(null);
  }

  /** @param {Shift} shift */
  function draw(shift) {
    const isNew = !shift.receipts && !Number(shift.float_added);
    const leftBefore = Number(shift.opening_cash) + Number(shift.opening_corrected ?? 0);
    /** @param {"FLOAT" | "IN" | "OUT"} kind */
    const cashButton = (kind, look = "quiet") =>
      may("move_cash") &&
      h("button", { type: "button", class: look, onClick: () => setDialog({ kind, shift }) }, t(`record_${kind}`));
    // The count is compared with the shift as it is when the count begins.
    async function beginClosing() {
      setDialog({
        kind: "close",
        shift: await call("GET", "/tills/{till}/shifts/{shift}", { path: { till: code, shift: shift.shift } }),
      });
      if (mayOpenWithoutSale()) {
        openWithoutSale().catch(reportShutDrawer);
      }
    }
    return [
      h(
        "div",
        { class: "order-facts" },
        h("h2", null, `${tillName(code)} · ${t("shift_number", { shift: shift.shift })}`),
        h("span", { class: "soft" }, t("opened_at", { time: dateTime(shift.opened_at) })),
      ),
      isNew && h(Notice, null, leftBefore ? t("new_with_cash", { amount: money(leftBefore) }) : t("new_without_cash")),
      h(
        "div",
        { class: "buttons" },
        cashButton("FLOAT", isNew ? "" : "quiet"),
        cashButton("IN"),
        cashButton("OUT"),
        may("close_shift") && h(Action, { class: isNew ? "quiet" : "", run: beginClosing }, t("close")),
      ),
      h("div", { class: "card stack" }, h("h3", null, t("drawer")), drawerFigures(shift), h(CashMovements, { shift })),
      h(
        "div",
        { class: "buttons" },
        h("a", { class: "button quiet", href: href("shift", String(shift.shift)) }, t("report_so_far")),
        shift.shift > 1 &&
          h("a", { class: "button quiet", href: href("shift", String(shift.shift - 1)) }, t("last_closing")),
      ),
      may("list_receipts") && h(Receipts, { shift }),
    ];
  }

  return [
    loaded(load, draw),
    dialog &&
      (dialog.kind === "close"
        ? h(ClosingDialog, {
            shift: dialog.shift,
            waitingSales,
            onClose,
            onClosed: () => go("shift", String(dialog.shift.shift)),
          })
        : h(CashDialog, { kind: dialog.kind, shift: dialog.shift, onClose })),
  ];
}

/** @param {{ shift: Shift }} props */
function Receipts({ shift: { till, shift, receipts: count } }) {
  const pages = usePages(
    async (cursor) => {
      const { receipts, next } = await call("GET", "/tills/{till}/shifts/{shift}/receipts", {
        path: { till, shift },
        query: { cursor },
      });
      return { rows: receipts, next };
    },
    [till, shift, count],
  );
  /** @param {Schema<"TillReceipt">} receipt */
  function describe({ number, kind, order_id, at, made_by }) {
    const name = t(`receipt_${kind}`, { number });
    const facts = h("span", { class: "soft small" }, [time(at), signedBy(made_by)].filter(Boolean).join(" · "));
    return h(
      "div",
      { class: "order-summary" },
      order_id ? h("a", { href: href("orders", order_id) }, name) : name,
      facts,
    );
  }
  /** @param {Schema<"TillReceipt">} receipt */
  const printButton = ({ order_id, entry, number }) =>
    order_id &&
    h(
      Action,
      {
        class: "bare",
        run: () => printReceipt(order_id, entry ?? undefined, { copy: true }),
        "aria-label": t("print_receipt", { number }),
      },
      texts("orders")("print"),
    );
  return h(
    "div",
    { class: "card stack" },
    h("h3", null, t("receipts")),
    pagedTable({
      label: t("receipts"),
      pages,
      empty: h("p", { class: "soft" }, t("no_receipts")),
      columns: [
        { title: t("receipt"), cell: describe },
        { title: t("amount"), isNumber: true, cell: (receipt) => money(receipt.amount) },
        { title: texts("orders")("print"), hasHiddenTitle: true, isNumber: true, cell: printButton },
      ],
    }),
    h(PaperChoice, null),
  );
}
