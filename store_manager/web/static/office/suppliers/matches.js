// The items of a supplier that people have matched in its documents.

import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { preciseMoney } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { describeMatch, MatchDialog, nameItem } from "../import/matching.js";
import { opener, Section } from "../section.js";

/** @typedef {import("../../ui/api.js").Schema<"SupplierMatch">} Match */

const t = texts("suppliers");

/** The card is hidden while it is empty. @param {{ supplier: string }} props */
export function Matches({ supplier }) {
  const [edited, setEdited] = useState(/** @type {Match | null} */ (null));
  const pages = usePages(
    async (cursor) => {
      const { matches, next } = await call("GET", "/supplier-matches", { query: { supplier, cursor, limit: 100 } });
      return { rows: matches, next };
    },
    [supplier],
  );

  /** @param {Match} match @param {import("../import/matching.js").Answer} answer */
  async function change({ code, name, barcode, unit }, { product, case_size }) {
    const body = { supplier, code, name, barcode, unit, case_size, product_id: product?.product_id };
    await call("PUT", "/supplier-matches", { body });
    await pages.reload();
  }

  /** @param {Match} match */
  function buttons(match) {
    const [edit, forget] = [texts("import")("change_match"), t("forget")];
    const run = () => call("DELETE", "/supplier-matches", { query: { supplier, code: match.code } }).then(pages.reload);
    return h(
      ActionMenu,
      { name: texts("list")("actions_of", { name: match.code }) },
      opener(edit, () => setEdited(match), `${edit}: ${match.code}`),
      h(Action, { run, "aria-label": `${forget}: ${match.code}` }, forget),
    );
  }

  const mayChange = may("set_supplier_match");
  if (pages.data?.length === 0 || (!pages.data && !pages.error)) {
    return null;
  }
  return h(
    Section,
    { title: t("matches") },
    list({
      label: t("matches"),
      rows: pages,
      wraps: true,
      keyOf: (match) => match.code,
      onOpen: mayChange ? setEdited : undefined,
      empty: null,
      columns: [
        { title: t("item"), cell: nameItem },
        {
          title: t("product"),
          place: "note",
          cell: ({ product, product_id, case_size, accepted_cost }) => [
            product ? describeMatch(product, case_size) : t(product_id ? "product_retired" : "left_out"),
            accepted_cost && ` · ${texts("import")("accepted_cost", { cost: preciseMoney(Number(accepted_cost)) })}`,
          ],
        },
        mayChange && { title: texts("list")("actions"), place: "action", cell: buttons },
      ],
    }),
    edited &&
      h(MatchDialog, {
        item: edited,
        hint: "",
        hasCases: true,
        onAnswer: (answer) => change(edited, answer),
        onClose: () => setEdited(null),
      }),
  );
}
