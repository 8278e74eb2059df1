// Transfers between locations: the list, a draft, one transfer, and its arrivals.

import { call } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { useList } from "../consignments/list.js";
import { linkButton } from "../consignments/parts.js";
import { loadedRecord } from "../record.js";
import { NewTransfer, TransferDraft } from "./draft.js";
import { Arrival, OneTransfer, routeOf } from "./one.js";

const t = texts("transfers");

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [id, step], query }) {
  if (id === "new") {
    return h(NewTransfer, { key: String(query), productId: query.get("product"), from: query.get("from") });
  }
  return id ? h(Page, { key: `${id} ${step}`, id, step }) : h(List, null);
}

function List() {
  const list = useList({
    area: "transfers",
    load: async (query) => {
      const { transfers, next } = await call("GET", "/transfers", { query });
      return { rows: transfers, next };
    },
    parties: { title: t("route"), cell: routeOf },
  });
  return [
    h(Heading, { title: t("title") }, may("create_transfer") && linkButton(href("transfers", "new"), t("new"), true)),
    list,
  ];
}

/** @param {{ id: string, step?: string }} props */
function Page({ id, step }) {
  const load = useLoad(() => call("GET", "/transfers/{transfer_id}", { path: { transfer_id: id } }), []);
  const name = load.data ? t("one", { number: load.data.number }) : t("title");
  const isStep = step === "edit" || step === "receive" || step === "recall";
  if (!isStep) {
    const back = [href("transfers"), t("title")];
    return loadedRecord(load, back, (transfer) => h(OneTransfer, { transfer, reload: load.reload }));
  }
  return [
    h(Heading, { title: texts("consignments")(`${step}_title`), back: [href("transfers", id), name] }),
    loaded(load, (transfer) =>
      step === "edit" ? h(TransferDraft, { draft: transfer }) : h(Arrival, { transfer, reload: load.reload, step }),
    ),
  ];
}
