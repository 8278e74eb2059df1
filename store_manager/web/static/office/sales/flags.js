// Offline sales that differ from what the store expected, and a manager's review of them.

import { call } from "../../ui/api.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { dateTime, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { usePages } from "../../ui/loading.js";
import { Empty, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";

/** @import { Order } from "../../shared/orders/refunds.js" */
/** @import { Schema } from "../../ui/api.js" */

const t = texts("sales");

/** @param {Order} order @param {Schema<"SaleFlag">} flag */
function explainFlag(order, { kind, line, expected, actual }) {
  const name = order.lines.find((one) => one.line === line)?.name;
  /** @param {string | null} value */
  function write(value) {
    if (kind === "TIME" && value) {
      return dateTime(value);
    }
    return ["PRICE", "DISCOUNT", "TOTAL", "CARD"].includes(kind) ? money(value ?? 0, order.currency) : value;
  }
  /** @type {Record<string, string | false | null>} */
  const variants = {
    PRODUCT: expected && "_unit",
    PRICE: !actual && "_missing",
    STOCK: !expected && "_counted",
    TIME: expected && "_early",
  };
  return t(`flag_${kind}${variants[kind] || ""}`, { name, expected: write(expected), actual: write(actual) });
}

/** @param {Order} order */
const listFlags = (order) =>
  h(
    "ul",
    { class: "flags" },
    order.flags.map((flag) => h("li", null, explainFlag(order, flag))),
  );

export function FlaggedSales() {
  const pages = usePages(async (cursor) => {
    const { orders, next } = await call("GET", "/sales/flagged", { query: { cursor } });
    return { rows: orders, next };
  }, []);
  /** @param {Order} order */
  const describe = (order) => [
    h("a", { href: href("sales", order.order_id) }, h("strong", null, order.number)),
    h("span", { class: "soft small" }, ` ${dateTime(order.created_at)}`),
    listFlags(order),
  ];
  return [
    h(Heading, { title: t("flagged"), back: [href("sales"), t("title")] }),
    h("p", { class: "soft" }, t("flagged_text")),
    pagedTable({
      label: t("flagged"),
      pages,
      empty: h(Empty, { title: t("none_flagged") }),
      columns: [
        { title: t("sale"), cell: describe },
        { title: texts("orders")("total"), isNumber: true, cell: (order) => money(order.total, order.currency) },
      ],
    }),
  ];
}

/** @param {{ order: Order, onReviewed: () => unknown }} props */
export function Flags({ order, onReviewed }) {
  const form = useForm({ note: "" });
  const [review] = order.reviews;
  /** @param {import("../../ui/form.js").Values} values */
  async function onSubmit({ note }) {
    await call("POST", "/orders/{order_id}/review", { path: { order_id: order.order_id }, body: { note } });
    notify(t("reviewed"));
    await onReviewed();
  }
  return h(
    "section",
    { class: review ? "notice stack" : "notice warn stack" },
    h("h2", null, t(review ? "flags_reviewed" : "flags")),
    listFlags(order),
    review && h("p", null, [dateTime(review.at), signedBy(review.by), review.note].filter(Boolean).join(" · ")),
    !review &&
      may("clear_flags") &&
      h(
        Form,
        { form, submit: t("review"), onSubmit },
        h(Field, { name: "note", label: t("review_note"), maxLength: 500 }),
      ),
  );
}
