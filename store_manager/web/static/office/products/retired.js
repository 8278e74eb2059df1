// The retired products. Only the list of changes knows them, for 400 days.

import { hasWords } from "../../shared/plain-text.js";
import { call } from "../../ui/api.js";
import { dateTime } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { Action, Empty, notify } from "../../ui/notice.js";
import { h, useRef } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { maySeeBuyers } from "./buyers.js";

const t = texts("products");

export function Retired() {
  /** The newest change of each product tells whether it is still retired. */
  const newest = useRef(new Map()).current;
  const state = useListState({ search: "" });
  const pages = usePages(
    async (cursor) => {
      const { changes, next } = await call("GET", "/changes", { query: { kind: "PRODUCT", cursor, limit: 100 } });
      for (const change of changes.filter((one) => !newest.has(one.id)).reverse()) {
        newest.set(change.id, change.at);
      }
      const retired = changes.filter((one) => one.action === "RETIRED" && newest.get(one.id) === one.at);
      return { rows: retired.filter((one) => hasWords(state.words, [one.label])), next };
    },
    [state.words],
  );

  /** @param {string} product_id */
  async function restore(product_id) {
    const { name } = await call("POST", "/products/{product_id}/restoration", { path: { product_id } });
    notify(t("restored", { name }));
    go("products", product_id);
  }

  return [
    h(Heading, { title: t("retired"), back: [href("products"), t("title")] }),
    list({
      label: t("retired"),
      state,
      search: t("find_retired"),
      rows: pages,
      keyOf: (change) => change.id,
      empty: h(Empty, { title: t("none_retired") }),
      columns: [
        { title: t("sku"), cell: (change) => change.label },
        { title: t("retired_at"), place: "note", cell: (change) => dateTime(change.at) },
        { title: t("retired_by"), cell: (change) => signedBy(change.by) },
        maySeeBuyers() && {
          title: texts("buyers")("buyers"),
          place: "action",
          cell: ({ id, label }) => {
            const address = `${href("products", id, "buyers")}?archived=${encodeURIComponent(label ?? id)}`;
            return h(Action, { run: () => location.assign(address), class: "bare" }, texts("buyers")("buyers"));
          },
        },
        {
          title: t("restore"),
          place: "action",
          cell: (change) => h(Action, { run: () => restore(change.id), class: "bare" }, t("restore")),
        },
      ],
    }),
  ];
}
