// The customers: a list with a search, and each customer's page.

import { CustomerForm } from "../../shared/customer-form.js";
import { call, download } from "../../ui/api.js";
import { SearchField } from "../../ui/form.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useDebounced, useLoad, usePages } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { Customer } from "./customer.js";
import { Debts, maySeeDebts, readDebtors } from "./debts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Route } from "../../ui/routes.js" */

const t = texts("customers");

/** @param {Route} route */
export function View({ parts: [id] }) {
  const [search, setSearch] = useState("");
  if (id === "debts") {
    return h(Debts, null);
  }
  return id ? h(Customer, { key: id, id }) : h(Customers, { search, setSearch });
}

/** @param {{ search: string, setSearch: (text: string) => void }} props */
function Customers({ search, setSearch }) {
  const [isAdding, setAdding] = useState(false);
  const words = useDebounced(search.trim());
  const pages = usePages(
    async (cursor) => {
      // The store refuses a search without a letter or a digit, such as the + that begins a phone number.
      const query = { search: /[\p{L}\p{N}]/u.test(words) ? words : null, limit: 50, cursor };
      const { users, next } = await call("GET", "/users", { query });
      return { rows: users, next };
    },
    [words],
  );
  const debtors = useLoad(readDebtors, []);
  const debts = new Map(debtors.data?.map((one) => [one.user_id, money(one.debt)]));
  const accounts = texts("accounts");
  /** @param {Schema<"User">} user */
  const describe = (user) =>
    h(
      "div",
      { class: "order-summary" },
      h("a", { href: href("customers", user.user_id) }, user.name),
      user.tax_exemption && h("span", null, h("span", { class: "mark" }, t("exempt"))),
    );
  return [
    h(
      Heading,
      { title: t("title") },
      maySeeDebts() && h("a", { class: "button quiet", href: href("customers", "debts") }, accounts("debts")),
      h(Action, { class: "quiet", run: () => download("/users", {}, `${t("title")}.csv`) }, t("export")),
      may("create_user") && h("button", { type: "button", onClick: () => setAdding(true) }, t("add")),
    ),
    h(SearchField, { label: t("search"), value: search, onInput: setSearch }),
    pagedTable({
      label: t("title"),
      pages,
      keyOf: (user) => user.user_id,
      empty: words
        ? h(Empty, { title: t("none_found", { words }) })
        : h(Empty, { title: t("none"), text: t("none_text") }),
      columns: [
        { title: t("name"), cell: describe },
        { title: t("phone"), cell: (user) => user.phone },
        { title: t("email"), isWide: true, cell: (user) => user.email },
        debts.size > 0 && { title: accounts("debt"), isNumber: true, cell: (user) => debts.get(user.user_id) },
      ],
    }),
    isAdding && h(CustomerForm, { onClose: () => setAdding(false), onSaved: (user) => go("customers", user.user_id) }),
  ];
}
