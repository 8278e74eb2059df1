// The goods that expire soon at a location, and its reduced labels.

import { call } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { dayAndMonth } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip, LocationChip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { nameOf, readProducts } from "../goods/catalogue.js";
import { showPrice, showUnits } from "../goods/units.js";
import { labelsUrl } from "../labels/links.js";
import { named } from "../scope.js";
import { Actions, markOf } from "./actions.js";
import { describeLabels, keyOf, readExpiring, readLabels } from "./goods.js";

const t = texts("expiry");

const DAYS = ["3", "7", "30", "90"];
const USUAL_DAYS = "7";

/** @param {{ location: string }} props */
export function Expiring({ location }) {
  const state = useListState({ days: USUAL_DAYS });
  const days = Number(DAYS.find((one) => one === state.values.days) ?? USUAL_DAYS);
  const pages = usePages(
    (cursor) => readExpiring({ location: named(location), days, limit: 100, cursor }),
    [location, days],
  );
  const options = DAYS.map((count) => [count, t("within", { count })]);
  return h(
    "div",
    { class: "stack" },
    h(Heading, { title: t("title"), back: [href("stock"), texts("stock")("title")] }),
    list({
      label: t("title"),
      chips: [
        h(LocationChip, null),
        h(Chip, { label: t("period"), options, value: String(days), onChange: (days) => state.change({ days }) }),
      ],
      rows: pages,
      keyOf,
      wraps: true,
      empty: h(Empty, { title: t("nothing"), text: t("nothing_text") }),
      summary: t("explanation"),
      columns: [
        {
          title: texts("goods")("product"),
          cell: nameOf,
          note: (line) => describeLabels(line) || line.sku,
          isLong: true,
        },
        { title: t("expires_on"), place: "mark", cell: markOf },
        { title: t("probably_left"), place: "figure", isNumber: true, cell: (line) => showUnits(line.quantity, line) },
        {
          title: texts("list")("actions"),
          place: "action",
          cell: (line) => h(Actions, { line, onDone: pages.reload }),
        },
      ],
    }),
    h(Labels, { location, onWithdrawn: pages.reload }),
  );
}

/** Return the valid labels of a location whose products are on sale. @param {string} location */
async function readLabelsWithProducts(location) {
  const labels = await readLabels(location);
  const byId = await readProducts([...new Set(labels.map((one) => one.product_id))]);
  return labels.flatMap((label) => {
    const product = byId.get(label.product_id);
    return product ? [{ ...label, product }] : [];
  });
}

/** @param {{ location: string, onWithdrawn: () => unknown }} props */
function Labels({ location, onWithdrawn }) {
  const load = useLoad(() => readLabelsWithProducts(location), [location]);
  /** @typedef {NonNullable<typeof load.data>[number]} Label */

  /** @param {Label} label */
  async function withdraw({ code, product }) {
    const title = t("withdraw_question", { name: nameOf(product) });
    if (await confirm({ title, text: t("withdraw_text"), action: t("withdraw"), isDanger: true })) {
      await call("DELETE", "/reduced-labels/{code}", { path: { code }, query: { location: named(location) } });
      await Promise.all([load.reload(), onWithdrawn()]);
    }
  }

  /** @param {Label} label */
  function drawActions(label) {
    const { product_id, code, price, quantity, product } = label;
    const address = labelsUrl([{ product_id, code, price, copies: product.unit ? 1 : quantity }]);
    return h(
      "div",
      { class: "expiry-actions" },
      may("draw_barcode") && h("a", { class: "button quiet", href: address }, t("print_again")),
      may("withdraw_reduced_label") && h(Action, { class: "bare", run: () => withdraw(label) }, t("withdraw")),
    );
  }

  return (
    Boolean(load.error || load.data?.length) && [
      h("h2", null, t("labels")),
      list({
        label: t("labels"),
        rows: load,
        keyOf: (label) => label.code,
        wraps: true,
        empty: null,
        columns: [
          {
            title: texts("goods")("product"),
            cell: (label) => nameOf(label.product),
            note: (label) => [label.code, label.created_by].filter(Boolean).join(" · "),
            isLong: true,
          },
          { title: t("valid_until"), place: "mark", cell: (label) => dayAndMonth(label.valid_until) },
          {
            title: t("price"),
            place: "figure",
            isNumber: true,
            cell: ({ quantity, price, product }) => `${showUnits(quantity, product)} × ${showPrice(price, product)}`,
          },
          { title: texts("list")("actions"), place: "action", cell: drawActions },
        ],
      }),
    ]
  );
}
