// The suppliers: a list with a search, and each supplier's page with its purchase orders.

import { phoneLink } from "../../shared/orders/contact.js";
import { call, callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { date } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { Action, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { linkButton } from "../consignments/parts.js";
import { OrderList } from "../purchases/list.js";
import { columns, DialogButton, factList, figureOf, loadedRecord, mailLink, RecordPage } from "../record.js";
import { showCount } from "../record-lists.js";
import { Section } from "../section.js";
import { SupplierForm } from "./form.js";
import { List } from "./list.js";
import { Matches } from "./matches.js";

/** @import { Supplier } from "./form.js" */
/** @typedef {import("../../ui/api.js").Schema<"PurchaseOrderPage"> | null} OrderPage */

const t = texts("suppliers");
const records = texts("records");

/** @param {import("../../ui/routes.js").Route} route */
export const View = ({ parts: [id] }) => (id ? h(OneSupplier, { key: id, id }) : h(List, null));

/** @param {{ id: string }} props */
function OneSupplier({ id }) {
  const path = { supplier_id: id };
  const load = useLoad(() => call("GET", "/suppliers/{supplier_id}", { path }), []);
  const open = useOrders({ supplier_id: id, status: "OPEN", limit: 100 });
  const latest = useOrders({ supplier_id: id, limit: 1 });
  const name = load.data?.name ?? t("title");

  async function retire() {
    if (
      await confirm({
        title: t("retire_question", { name }),
        text: t("retire_text"),
        action: t("retire"),
        isDanger: true,
      })
    ) {
      await call("DELETE", "/suppliers/{supplier_id}", { path });
      await load.reload();
    }
  }

  /** Creating a retired supplier brings it back. @param {Supplier} supplier */
  async function restore({ contact, email, phone, address, note, lead_days, safety_days, cover_days }) {
    const given = Object.entries({ contact, email, phone, address, note, lead_days, safety_days, cover_days });
    await callOnce("POST", "/suppliers", {
      body: { name, ...Object.fromEntries(given.filter(([, value]) => value !== null)) },
    });
    notify(t("restored", { name }));
    await load.reload();
  }

  const back = [href("suppliers"), t("title")];
  const newOrder = linkButton(`${href("purchases", "new")}?supplier=${id}`, texts("purchases")("new"), true);
  /** @param {Supplier} supplier */
  const editing = (supplier) =>
    h(DialogButton, {
      label: texts("ui")("edit"),
      dialog: (onClose) => h(SupplierForm, { supplier, onSaved: load.reload, onClose }),
    });
  return loadedRecord(load, back, (supplier) =>
    h(
      RecordPage,
      {
        back,
        title: name,
        picture: avatar(supplier),
        note: supplier.contact,
        marks: supplier.retired_at && h("span", { class: "mark warn" }, records("archived")),
        actions: supplier.retired_at
          ? h(Action, { run: () => restore(supplier) }, t("restore"))
          : may("create_purchase_order") && newOrder,
        menu: !supplier.retired_at && [
          may("change_supplier") && editing(supplier),
          may("retire_supplier") && h(Action, { run: retire, class: "danger" }, t("retire")),
        ],
        figures: [
          may("list_purchase_orders") && figureOf(open, records("open_orders"), openOrdersOf),
          may("list_purchase_orders") && figureOf(latest, records("last_order"), latestOrderOf),
          { label: records("lead_time"), value: records("days", { count: supplier.lead_days }) },
        ],
      },
      columns(
        [
          may("list_purchase_orders") && h(Section, { title: t("orders") }, h(OrderList, { supplierId: id })),
          may("list_supplier_matches") && h(Section, { title: t("matches") }, h(Matches, { supplier: supplier.name })),
        ],
        facts(supplier),
      ),
    ),
  );
}

/** Load a page of a supplier's purchase orders, if the role may. @param {{ supplier_id: string, status?: "OPEN", limit: number }} query */
const useOrders = (query) =>
  useLoad(async () => (may("list_purchase_orders") ? call("GET", "/purchase-orders", { query }) : null), []);

/** @param {OrderPage} page */
const openOrdersOf = (page) => page && { value: showCount(page.purchase_orders.length, !page.next) };

/** @param {OrderPage} page */
function latestOrderOf(page) {
  const order = page?.purchase_orders[0];
  return order
    ? { value: date(String(order.created_at)), note: order.number, href: href("purchases", order.purchase_order_id) }
    : null;
}

/** @param {Supplier} supplier */
const facts = ({ contact, email, phone, address, safety_days, cover_days, note }) =>
  h(
    Section,
    { title: records("details") },
    factList([
      [t("contact"), contact],
      [t("phone"), phoneLink(phone)],
      [t("email"), mailLink(email)],
      [t("address"), address],
      [t("safety_days"), String(safety_days)],
      [t("cover_days"), String(cover_days)],
      [t("note"), note],
    ]),
  );
