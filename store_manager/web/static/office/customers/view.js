// The customers: a list with a search, and each customer's page.

import { CustomerForm } from "../../shared/customer-form.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call, download } from "../../ui/api.js";
import { date, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { Customer } from "./customer.js";
import { Debts, maySeeDebts, readDebtors } from "./debts.js";

/** @import { Route } from "../../ui/routes.js" */

const t = texts("customers");

/** @param {Route} route */
export function View({ parts: [id] }) {
  if (id === "debts") {
    return h(Debts, null);
  }
  return id ? h(Customer, { key: id, id }) : h(Customers, null);
}

function Customers() {
  const [isAdding, setAdding] = useState(false);
  const state = useListState({ search: "" });
  const pages = usePages(
    async (cursor) => {
      const { users, next } = await call("GET", "/users", { query: { search: state.words, limit: 50, cursor } });
      return { rows: users, next };
    },
    [state.words],
  );
  const debtors = useLoad(readDebtors, []);
  const debts = new Map(debtors.data?.map((one) => [one.user_id, money(one.debt)]));
  const accounts = texts("accounts");
  return [
    h(
      Heading,
      { title: t("title") },
      h(
        ActionMenu,
        { name: texts("list")("actions") },
        maySeeDebts() && h("a", { href: href("customers", "debts") }, accounts("debts")),
        h(Action, { run: () => download("/users", {}, `${t("title")}.csv`) }, t("export")),
      ),
      may("create_user") && h("button", { type: "button", onClick: () => setAdding(true) }, t("add")),
    ),
    list({
      label: t("title"),
      state,
      search: t("search"),
      rows: pages,
      keyOf: (user) => user.user_id,
      linkTo: (user) => href("customers", user.user_id),
      pictureOf: avatar,
      empty: h(Empty, { title: t("none"), text: t("none_text") }),
      noMatch: { title: t("none_found", { words: state.words }) },
      columns: [
        { title: t("name"), isLong: true, share: 30, cell: (user) => user.name },
        { title: t("phone"), place: "note", cell: (user) => user.phone && h("span", { class: "number" }, user.phone) },
        { title: t("email"), place: "note", isLong: true, cell: (user) => user.email },
        { title: t("since"), cell: (user) => h("span", { class: "number soft" }, date(String(user.created_at))) },
        Boolean(pages.data?.some((user) => user.tax_exemption)) && {
          title: t("taxes"),
          place: "mark",
          cell: (user) => user.tax_exemption && h("span", { class: "mark" }, t("exempt")),
        },
        debts.size > 0 && {
          title: accounts("debt"),
          place: "figure",
          isNumber: true,
          cell: (user) => debts.has(user.user_id) && h("span", { class: "mark warn" }, debts.get(user.user_id)),
          brief: (user) =>
            debts.has(user.user_id) &&
            h("span", { class: "mark warn" }, t("debt_of", { debt: debts.get(user.user_id) })),
        },
      ],
    }),
    isAdding && h(CustomerForm, { onClose: () => setAdding(false), onSaved: (user) => go("customers", user.user_id) }),
  ];
}
