// The products of the chosen supplier, with their stock, from which an order is put together.

import { familyKey } from "../../shared/families.js";
import { call } from "../../ui/api.js";
import { loaded, usePages } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useAvailable } from "../goods/availability.js";
import { choiceButton } from "../goods/picker.js";
import { hasOwnStock } from "../goods/styles.js";
import { showUnits } from "../goods/units.js";
import { foldVariants } from "../products/rows.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Row } from "../products/rows.js" */

const t = texts("purchases");
const goods = texts("goods");
const PAGE_SIZE = 100;
const SHOWN_AT_ONCE = 12;

/**
 * What is in the order already is left out: the products with these `ids`, and the styles of these `families`.
 * @param {{ supplier: string, location: string, ids: string[], families: string[], onChoose: (row: Row) => void }} props
 */
export function Proposals({ supplier, location, ids, families, onChoose }) {
  const [limit, setLimit] = useState(SHOWN_AT_ONCE);
  const load = usePages(
    async (cursor) => {
      const { products, next } = await call("GET", "/products", { query: { supplier, cursor, limit: PAGE_SIZE } });
      return { rows: /** @type {Product[]} */ (products).filter(hasOwnStock), next };
    },
    [supplier],
  );
  const taken = new Set([...ids, ...families.map(familyKey)]);
  const rows = foldVariants(load.data ?? []).filter((row) => !taken.has(row.key));
  const shown = rows.slice(0, limit);
  const available = useAvailable(
    shown.flatMap((row) => row.products),
    location,
  );

  async function showMore() {
    if (load.hasMore && rows.length < limit + SHOWN_AT_ONCE) {
      await load.loadMore();
    }
    setLimit(limit + SHOWN_AT_ONCE);
  }

  /** @param {Row} row */
  function noteOf({ products }) {
    const isRead = products.every((product) => available.has(product.product_id));
    const units = products.reduce((sum, product) => sum + (available.get(product.product_id) ?? 0), 0);
    const kind = products.length > 1 ? goods("variants", { count: products.length }) : products[0].sku;
    return isRead ? `${kind} · ${goods("in_stock", { quantity: showUnits(units, products[0]) })}` : kind;
  }

  return loaded(load, (found) =>
    found.length === 0
      ? h("p", { class: "soft" }, t("nothing_to_propose", { supplier }))
      : (rows.length > 0 || load.hasMore) &&
        h(
          "div",
          { class: "proposals" },
          h("h3", null, t("proposals", { supplier })),
          h(
            "div",
            { class: "choices-list" },
            shown.map((row) => choiceButton(row, () => onChoose(row), noteOf(row))),
          ),
          (rows.length > limit || load.hasMore) && h(Action, { class: "bare", run: showMore }, t("more_proposals")),
        ),
  );
}
