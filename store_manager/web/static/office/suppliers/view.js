// The suppliers: a list with a search, and each supplier's page with its purchase orders.

import { call, callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, Notice, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { OrderList } from "../purchases/list.js";
import { opener, Section } from "../section.js";
import { SupplierForm } from "./form.js";
import { List } from "./list.js";
import { Matches } from "./matches.js";

/** @import { Supplier } from "./form.js" */

const t = texts("suppliers");

/** @param {import("../../ui/routes.js").Route} route */
export const View = ({ parts: [id] }) => (id ? h(OneSupplier, { key: id, id }) : h(List, null));

/** @param {{ id: string }} props */
function OneSupplier({ id }) {
  const path = { supplier_id: id };
  const load = useLoad(() => call("GET", "/suppliers/{supplier_id}", { path }), []);
  const [isEditing, setEditing] = useState(false);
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

  return [
    h(Heading, { title: name, back: [href("suppliers"), t("title")] }),
    loaded(load, (supplier) => [
      supplier.retired_at && h(Notice, { kind: "warn" }, t("is_retired")),
      h(
        "div",
        { class: "card stack" },
        facts(supplier),
        h(
          "div",
          { class: "buttons" },
          supplier.retired_at
            ? h(Action, { run: () => restore(supplier) }, t("restore"))
            : [
                may("create_purchase_order") &&
                  linkButton(`${href("purchases", "new")}?supplier=${id}`, texts("purchases")("new"), true),
                may("change_supplier") && opener(texts("ui")("edit"), () => setEditing(true)),
                may("retire_supplier") && h(Action, { run: retire, class: "danger" }, t("retire")),
              ],
        ),
      ),
      may("list_purchase_orders") && h(Section, { title: t("orders") }, h(OrderList, { supplierId: id })),
      may("list_supplier_matches") && h(Section, { title: t("matches") }, h(Matches, { supplier: supplier.name })),
      isEditing && h(SupplierForm, { supplier, onSaved: load.reload, onClose: () => setEditing(false) }),
    ]),
  ];
}

/** @param {Supplier} supplier */
function facts({ contact, email, phone, address, lead_days, safety_days, cover_days, note }) {
  const shown = Object.entries({ contact, email, phone, address, lead_days, safety_days, cover_days, note });
  return h(
    "dl",
    { class: "values" },
    shown.filter(([, value]) => value !== null).map(([name, value]) => [h("dt", null, t(name)), h("dd", null, value)]),
  );
}
