// The list of suppliers.

import { call } from "../../ui/api.js";
import { SearchField } from "../../ui/form.js";
import { Heading } from "../../ui/heading.js";
import { useDebounced, usePages } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { SupplierForm } from "./form.js";

const t = texts("suppliers");

export function List() {
  const [search, setSearch] = useState("");
  const [shown, setShown] = useState("active");
  const [isAdding, setAdding] = useState(false);
  const words = useDebounced(search.trim());
  const pages = usePages(
    async (cursor) => {
      // The store refuses a search without a letter or a digit.
      const query = {
        search: /[\p{L}\p{N}]/u.test(words) ? words : null,
        retired: shown === "retired",
        limit: 50,
        cursor,
      };
      const { suppliers, next } = await call("GET", "/suppliers", { query });
      return { rows: suppliers, next };
    },
    [words, shown],
  );
  const options = ["active", "retired"].map((one) => [one, t(`show_${one}`)]);
  return [
    h(Heading, { title: t("title") }, h("button", { type: "button", onClick: () => setAdding(true) }, t("new"))),
    h(
      "div",
      { class: "toolbar" },
      h(SearchField, { label: t("search"), value: search, onInput: setSearch }),
      h(Select, { label: texts("consignments")("show"), value: shown, options, onChange: setShown }),
    ),
    pagedTable({
      label: t("title"),
      pages,
      keyOf: (supplier) => supplier.supplier_id,
      empty:
        words || shown === "retired"
          ? h(Empty, { title: t("no_match") })
          : h(Empty, { title: t("none"), text: t("none_text") }),
      columns: [
        {
          title: t("name"),
          cell: ({ supplier_id, name, contact }) =>
            h(
              "div",
              { class: "named" },
              h("a", { href: href("suppliers", supplier_id) }, name),
              h("span", { class: "soft small" }, contact),
            ),
        },
        { title: t("phone"), cell: (supplier) => supplier.phone },
        { title: t("email"), isWide: true, cell: (supplier) => supplier.email },
      ],
    }),
    isAdding &&
      h(SupplierForm, { onSaved: (saved) => go("suppliers", saved.supplier_id), onClose: () => setAdding(false) }),
  ];
}
