// The retired products, the latest first.

import { call } from "../../ui/api.js";
import { dateTime } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { Action, Empty, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { maySeeBuyers } from "./buyers.js";

const t = texts("products");

export function Retired() {
  const state = useListState({ search: "" });
  const pages = usePages(
    async (cursor) => {
      const query = { search: state.words || undefined, cursor, limit: 50 };
      const { products, next } = await call("GET", "/products/retired", { query });
      return { rows: products, next };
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
      keyOf: (product) => product.product_id,
      empty: h(Empty, { title: t("none_retired") }),
      columns: [
        { title: t("name"), isLong: true, cell: nameOf, note: (product) => product.sku },
        { title: t("retired_at"), place: "note", cell: (product) => dateTime(product.updated_at) },
        { title: t("retired_by"), cell: (product) => signedBy(product.updated_by) },
        maySeeBuyers() && {
          title: texts("buyers")("buyers"),
          place: "action",
          cell: (product) => {
            const address = `${href("products", product.pack_of ?? product.product_id, "buyers")}?archived=${encodeURIComponent(nameOf(product))}`;
            return h(Action, { run: () => location.assign(address), class: "bare" }, texts("buyers")("buyers"));
          },
        },
        {
          title: t("restore"),
          place: "action",
          cell: (product) => h(Action, { run: () => restore(product.product_id), class: "bare" }, t("restore")),
        },
      ],
    }),
  ];
}
