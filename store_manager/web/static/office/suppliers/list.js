// The list of suppliers.

import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { SupplierForm } from "./form.js";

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
  const options = STATUSES.map((one) => [one, t(`show_${one}`)]);
  return [
    h(Heading, { title: t("title") }, h("button", { type: "button", onClick: () => setAdding(true) }, t("new"))),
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
        { title: t("name"), isLong: true, cell: (supplier) => supplier.name, note: (supplier) => supplier.contact },
        {
          title: texts("records")("contact"),
          place: "note",
          isLong: true,
          cell: ({ phone, email }) => phone || email,
          note: ({ phone, email }) => phone && email,
          brief: ({ phone }) => phone,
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
    isAdding &&
      h(SupplierForm, { onSaved: (saved) => go("suppliers", saved.supplier_id), onClose: () => setAdding(false) }),
  ];
}
