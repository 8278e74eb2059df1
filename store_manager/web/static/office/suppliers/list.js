// The list of suppliers.

import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { mayBill } from "../bills/parts.js";
import { linkButton } from "../consignments/parts.js";
import { showCount } from "../record-lists.js";
import { SupplierForm } from "./form.js";
import { TypedNames } from "./typed-names.js";

const t = texts("suppliers");

const STATUSES = ["active", "retired"];

export function List() {
  const [isAdding, setAdding] = useState(false);
  const state = useListState({ search: "", status: STATUSES });
  const query = { search: state.words, retired: state.values.status === "retired", limit: 50 };
  const pages = usePages(
    async (cursor) => {
      const { suppliers, next } = await call("GET", "/suppliers", { query: { ...query, cursor } });
      return { rows: suppliers, next };
    },
    [query.search, query.retired],
  );
  const { data: open } = useLoad(
    async () =>
      may("list_purchase_orders") ? call("GET", "/purchase-orders", { query: { status: "OPEN", limit: 100 } }) : null,
    [],
  );
  /** @param {string} id */
  function countOpenOrders(id) {
    const count = open?.purchase_orders.filter((order) => order.supplier_id === id).length ?? 0;
    return open && h("span", { class: count ? "mark warn" : "soft" }, showCount(count, !open.next));
  }
  const options = STATUSES.map((one) => [one, t(`show_${one}`)]);
  return [
    h(
      Heading,
      { title: t("title") },
      mayBill("list_open_bills") && linkButton(href("suppliers", "bills"), texts("bills")("to_pay")),
      h("button", { type: "button", onClick: () => setAdding(true) }, t("new")),
    ),
    list({
      label: t("title"),
      state,
      search: t("search"),
      chips: h(Chip, { label: texts("consignments")("show"), options, ...state.bind("status") }),
      rows: pages,
      keyOf: (supplier) => supplier.supplier_id,
      linkTo: (supplier) => href("suppliers", supplier.supplier_id),
      pictureOf: avatar,
      empty: h(Empty, { title: t("none"), text: t("none_text") }),
      noMatch: { title: t("no_match") },
      columns: [
        { title: t("name"), isLong: true, share: 32, cell: (supplier) => supplier.name },
        {
          title: texts("records")("contact"),
          place: "note",
          isLong: true,
          share: 30,
          cell: ({ contact, phone, email }) => contact || phone || email,
          note: ({ contact, phone, email }) => [contact, phone, email].filter(Boolean).slice(1).join(" · "),
          brief: ({ contact, phone }) => [contact, phone].filter(Boolean).join(" · "),
        },
        may("list_purchase_orders") && {
          title: texts("records")("open_orders"),
          isNumber: true,
          cell: (supplier) => countOpenOrders(supplier.supplier_id),
        },
        {
          title: t("lead_time"),
          place: "note",
          isNumber: true,
          brief: (supplier) => t("delivers_in", { count: supplier.lead_days }),
          cell: (supplier) => t("days", { count: supplier.lead_days }),
        },
      ],
    }),
    !query.retired && h(TypedNames, { search: query.search }),
    isAdding &&
      h(SupplierForm, { onSaved: (saved) => go("suppliers", saved.supplier_id), onClose: () => setAdding(false) }),
  ];
}
