// Purchase orders: the list, what to reorder, a draft, one order, and its arrivals and returns.

import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { loadedRecord } from "../record.js";
import { NewOrder, OrderDraft } from "./draft.js";
import { OrderList } from "./list.js";
import { Counting, OneOrder } from "./one.js";
import { Suggestions } from "./suggestions.js";

const t = texts("purchases");

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [id, step], query }) {
  const back = [href("purchases"), t("title")];
  if (id === "new") {
    return [
      h(Heading, { title: t("new"), back }),
      h(NewOrder, { key: String(query), supplierId: query.get("supplier") }),
    ];
  }
  if (id === "suggestions") {
    return h(Suggestions, { back });
  }
  if (id) {
    return h(Page, { key: `${id} ${step}`, id, step });
  }
  return [
    h(
      Heading,
      { title: t("title") },
      may("list_reorder_suggestions") && linkButton(href("purchases", "suggestions"), t("suggestions")),
      may("create_purchase_order") && linkButton(href("purchases", "new"), t("new"), true),
    ),
    h(OrderList, null),
  ];
}

/** @param {{ id: string, step?: string }} props */
function Page({ id, step }) {
  const path = { purchase_order_id: id };
  const load = useLoad(() => call("GET", "/purchase-orders/{purchase_order_id}", { path }), []);
  const name = load.data ? t("one", { number: load.data.number }) : t("title");
  const isStep = step === "edit" || step === "receive" || step === "return" || step === "correct";
  if (!isStep) {
    return loadedRecord(load, [href("purchases"), t("title")], (order) => h(OneOrder, { order, reload: load.reload }));
  }
  return [
    h(Heading, { title: texts("consignments")(`${step}_title`), back: [href("purchases", id), name] }),
    loaded(load, (order) =>
      step === "edit" ? h(OrderDraft, { draft: order }) : h(Counting, { order, reload: load.reload, step }),
    ),
  ];
}
