// One customer, with account, store credit, loyalty points and orders.

import { CustomerForm } from "../../shared/customer-form.js";
import { noteErased } from "../../shared/erasures.js";
import { ADDRESS, usesInvoices } from "../../shared/invoices.js";
import { phoneLink } from "../../shared/orders/contact.js";
import { isSale } from "../../shared/orders/labels.js";
import { isOpen } from "../../shared/orders/readiness.js";
import { call, downloadFile, Refused, versionOf } from "../../ui/api.js";
import { date, money } from "../../ui/formats.js";
import { returnTo } from "../../ui/list/address.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { Action, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may, shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { invoicesOf } from "../invoices/list.js";
import { CustomerWaiting } from "../invoices/waiting.js";
import { CustomerQuotes } from "../quotes/view.js";
import { columns, DialogButton, factList, figureOf, loadedRecord, mailLink, RecordPage } from "../record.js";
import { listNamed, nothing, orderRows, showCount, useFirstRows } from "../record-lists.js";
import { Section } from "../section.js";
import { AccountHistory, AccountTerms, accountEntries, debtOf, TakePayment } from "./account.js";
import { confirmErasure } from "./erasure.js";
import { GroupPrices } from "./group-prices.js";
import { NoteCard } from "./note.js";
import { PointsHistory, pointsOf, voiding } from "./points.js";

/** @import { User } from "../../shared/customer-form.js" */
/** @import { Pages } from "../../ui/loading.js" */
/** @typedef {import("../../ui/api.js").Schema<"OrderSummary">} Order */

const t = texts("customers");
const records = texts("records");

/** Return a customer's store credit, or null if there never was any. @param {string} user_id */
async function findCredit(user_id) {
  try {
    return may("find_gift_card") ? await call("POST", "/gift-cards/lookup", { body: { user_id } }) : null;
  } catch (error) {
    if (error instanceof Refused && error.code === "GIFT_CARD_NOT_FOUND") {
      return null;
    }
    throw error;
  }
}

const toList = () => [href("customers"), t("title")];

/** @param {{ id: string }} props */
export function Customer({ id }) {
  const load = useLoad(() => call("GET", "/users/{user_id}", { path: { user_id: id } }), [id]);
  return loadedRecord(load, toList(), (user) => h(CustomerPage, { user, reload: load.reload }));
}

/** Each part loads by itself, so that one that fails leaves the others. @param {{ user: User, reload: () => Promise<void> }} props */
function CustomerPage({ user, reload }) {
  const { user_id } = user;
  const path = { user_id };
  const orders = usePages(async (cursor) => {
    const page = may("list_orders") && (await call("GET", "/orders", { query: { user_id, cursor, limit: 100 } }));
    return page ? { rows: page.orders.map((order) => ({ order })), next: page.next } : { rows: [] };
  }, []);
  const account = useLoad(
    async () => (may("get_statement") ? call("GET", "/users/{user_id}/account/statement", { path }) : null),
    [],
  );
  const points = useLoad(async () => (may("get_points") ? call("GET", "/users/{user_id}/points", { path }) : null), []);
  const credit = useLoad(() => findCredit(user_id), []);
  const hasPoints = Boolean(points.data?.points || points.error || shop()?.loyalty);

  const exportData = () => downloadFile(`/users/${user_id}/export`);

  async function erase() {
    if (await confirmErasure(user)) {
      await call("DELETE", "/users/{user_id}", { path, version: versionOf(user) }).catch((error) => {
        reload();
        throw error;
      });
      noteErased(user_id);
      notify(t("erased"));
      returnTo(href("customers"));
    }
  }

  /** @param {() => void} close */
  function editor(close) {
    const onClose = () => reload().then(close);
    return h(CustomerForm, { user, onSaved: onClose, onTwin: (twin) => go("customers", twin.user_id), onClose });
  }

  const mayInvoice = Boolean(account.data?.lines.length) && usesInvoices() && may("issue_collective_invoice");
  const accountProps = account.data && { account: account.data, reload: account.reload };
  return h(
    RecordPage,
    {
      back: toList(),
      title: user.name ?? t("customer"),
      picture: avatar(user),
      marks: user.tax_exemption && h("span", { class: "mark" }, t("exempt")),
      note: records("customer_added", { day: date(user.created_at) }),
      actions: [
        may("change_user") && h(DialogButton, { label: texts("ui")("edit"), dialog: editor }),
        accountProps && h(TakePayment, accountProps),
      ],
      menu: [
        usesInvoices() && may("list_invoices") && h("a", { href: invoicesOf(user_id) }, texts("invoices")("title")),
        accountProps && accountEntries(accountProps),
        points.data && voiding(points.data, points.reload),
        may("export_user") && h(Action, { run: exportData }, t("export_data")),
        may("delete_user") && h(Action, { class: "danger", run: erase }, t("erase")),
      ],
      figures: [
        may("list_orders") && figureOf(orders, records("purchases"), (rows) => purchasesOf(rows, !orders.hasMore)),
        may("get_statement") && figureOf(account, texts("accounts")("debt"), (data) => data && debtOf(data)),
        may("get_points") && hasPoints && figureOf(points, t("points"), (data) => data && pointsOf(data)),
        may("find_gift_card") && figureOf(credit, t("credit"), creditOf),
      ],
    },
    columns(
      [
        mayInvoice && h(CustomerWaiting, { userId: user_id }),
        may("list_orders") && h(Orders, { orders }),
        h(CustomerQuotes, { userId: user_id }),
        accountProps && h(AccountHistory, accountProps),
        points.data && may("list_point_changes") && h(PointsHistory, { userId: user_id, balance: points.data }),
      ],
      [
        contact(user),
        may("get_user_note") && h(NoteCard, { userId: user_id, reloadCustomer: reload }),
        groupCard(user),
        may("get_statement") && h(AccountTerms, { load: account }),
      ],
    ),
  );
}

/** Count the sales and orders that were not cancelled. @param {{ order: Order }[]} rows @param {boolean} isComplete */
function purchasesOf(rows, isComplete) {
  const purchases = rows.filter(({ order }) => order.lines.length > 0 && (isSale(order) || isOpen(order)));
  return {
    value: showCount(purchases.length, isComplete),
    note: purchases.length > 0 && records("last_on", { day: date(purchases[0].order.created_at) }),
    target: rows.length > 0 && listNamed(t("orders")),
  };
}

/** @param {Awaited<ReturnType<typeof findCredit>>} card */
const creditOf = (card) => ({
  value: money(card?.balance ?? 0),
  href: card && Number(card.balance) > 0 && href("gift-cards", card.card_id),
});

/** @param {{ orders: Pages<{ order: Order }> }} props */
const Orders = ({ orders }) =>
  h(
    Section,
    { title: t("orders") },
    orderRows({
      label: t("orders"),
      rows: useFirstRows(orders),
      describe: ({ order: { lines } }) =>
        lines.length > 1 ? `${lines[0].name} +${lines.length - 1}` : (lines[0]?.name ?? ""),
      figureTitle: texts("orders")("total"),
      figureOf: ({ order }) => money(order.lines.length ? order.total : `-${order.refunded}`, order.currency),
      empty: nothing(t("no_orders")),
    }),
  );

/** @param {User} user */
function groupCard({ customer_group: name }) {
  const label = texts("customer-groups")("named", { name });
  const note = name && h("a", { class: "group-link", href: href("customers", "groups", name) }, label);
  return name && may("list_promotions") && h(GroupPrices, { name, note });
}

/** @param {User} user */
function contact(user) {
  const address = ADDRESS.map((name) => user[name]).filter(Boolean);
  const exemption = user.tax_exemption && [user.tax_exemption, user.exempt_from && ` (${user.exempt_from})`];
  return h(
    Section,
    { title: records("contact") },
    factList(
      [
        [t("phone"), phoneLink(user.phone)],
        [t("email"), mailLink(user.email)],
        [t("address"), user.street && address.join(", ")],
        [t("exempt"), exemption],
      ],
      nothing(records("no_contact")),
    ),
  );
}
