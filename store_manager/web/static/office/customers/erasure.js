// The question before a customer is erased: what prevents it, what it cancels, and what stays.

import { call } from "../../ui/api.js";
import { confirm, inform } from "../../ui/dialog.js";
import { money } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

/** @import { User } from "../../shared/customer-form.js" */
/** @typedef {import("../../ui/api.js").Schema<"ErasurePreview">} Preview */

const t = texts("customers");

/** @param {unknown[]} sentences */
const paragraphs = (sentences) => sentences.filter(Boolean).map((sentence) => h("p", null, String(sentence)));

/** @param {string} name @param {Preview["paid_orders"]} orders */
const nameOrders = (name, orders) =>
  orders.length > 0 && t(name, { count: orders.length, numbers: orders.map((order) => order.number).join(", ") });

/** @param {Preview} preview */
function listObstacles(preview) {
  const debt = Number(preview.debt);
  return [
    debt > 0 && t("erase_debt", { amount: money(preview.debt) }),
    debt < 0 && t("erase_overpaid", { amount: money(preview.debt.slice(1)) }),
    Number(preview.store_credit) > 0 && t("erase_credit", { amount: money(preview.store_credit) }),
    nameOrders("erase_paid", preview.paid_orders),
  ];
}

/** @param {string} user_id */
const readPreview = (user_id) =>
  may("preview_erasure") ? call("GET", "/users/{user_id}/erasure", { path: { user_id } }) : null;

/**
 * Ask whether to erase a customer, or say why that is not possible yet. If the customer has placed an order while the
 * question was open, ask again, because the erasure would cancel it.
 * @param {User} user
 * @returns {Promise<boolean>}
 */
export async function confirmErasure(user) {
  const { user_id, name } = user;
  const [preview, balance] = await Promise.all([
    readPreview(user_id),
    may("get_points") ? call("GET", "/users/{user_id}/points", { path: { user_id } }) : null,
  ]);
  if (preview && !preview.is_possible) {
    const content = paragraphs(listObstacles(preview));
    inform({ title: t("erase_refused", { name }), content, action: texts("ui")("close") });
    return false;
  }
  const content = paragraphs([
    t("erase_text"),
    preview ? nameOrders("erase_unpaid", preview.unpaid_orders) : t("erase_any_unpaid"),
    balance?.points && texts("points")("erase"),
    t("erase_kept"),
  ]);
  if (!(await confirm({ title: t("erase_title", { name }), content, action: t("erase_now"), isDanger: true }))) {
    return false;
  }
  const named = new Set(preview?.unpaid_orders.map((order) => order.order_id));
  const unpaid = (await readPreview(user_id))?.unpaid_orders ?? [];
  return unpaid.every((order) => named.has(order.order_id)) || confirmErasure(user);
}
