// What the clerk must know about this device: sales that wait or were refused, and what keeps it from selling.

import { confirm } from "../ui/dialog.js";
import { dateTime, money } from "../ui/formats.js";
import { Action, Notice } from "../ui/notice.js";
import { h } from "../ui/preact.js";
import { pageUrl } from "../ui/routes.js";
import { useSession } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { SlipLines } from "./last-sale.js";

/** @typedef {{till: import("./till.js").Till}} Props */

const t = texts("counter");

/** @param {Props} props */
export function Waiting({ till }) {
  const { session, mustSignIn } = useSession();
  const count = session ? till.outbox.waiting.length : till.waitingSales;
  const isLocked = mustSignIn || till.outbox.obstacle === "locked";
  if (count === 0 && (till.isOnline || !session)) {
    return null;
  }
  const sentences = [
    !till.isOnline && t(till.copy.hasAllProducts ? "offline" : "offline_without_catalogue"),
    count > 0 && t(isLocked ? "waiting_for_sign_in" : "waiting", { count }),
    !till.isOnline && !navigator.serviceWorker?.controller && t("keep_open"),
  ];
  return h(
    Notice,
    { kind: "warn" },
    h("p", { id: "waiting" }, sentences.filter(Boolean).join(" ")),
    session &&
      (isLocked && till.isOnline
        ? h("a", { class: "button quiet", href: pageUrl("/sign-in") }, t("sign_in"))
        : h(Action, { class: "quiet", run: () => till.sync({ isForced: true }) }, t("try_now"))),
  );
}

/** @param {Props & {sale: import("./offline/outbox.js").Sale}} props */
function Unsettled({ till, sale }) {
  const about = { time: dateTime(sale.at), total: money(sale.slip.total) };
  async function discard() {
    const question = {
      title: t("discard_question", about),
      text: t("discard_text"),
      action: t("discard"),
      isDanger: true,
    };
    if (sale.order || (await confirm(question))) {
      await till.outbox.discard(sale.id);
    }
  }
  const sentence = sale.order
    ? t("booked_otherwise", { ...about, number: sale.order.number, booked: money(sale.order.total) })
    : `${t(sale.path === "/sales" ? "sale_refused" : "order_refused", about)} ${sale.problem}`;
  return h(
    Notice,
    { kind: "bad" },
    h("p", null, sentence),
    h("details", null, h("summary", null, t("show_items")), h(SlipLines, { till, sale })),
    h(
      "div",
      { class: "buttons" },
      !sale.order && h(Action, { class: "quiet", run: () => till.outbox.retry(sale.id) }, t("send_again")),
      h(Action, { class: "quiet", run: discard }, t(sale.order ? "understood" : "discard")),
    ),
  );
}

/** @param {Props} props */
export function Notices({ till }) {
  const tills = till.code || !till.may("make_sale") ? [] : till.shop.tills;
  return h(
    "div",
    { class: "notices" },
    h(Waiting, { till }),
    [...till.outbox.refused, ...till.outbox.differing].map((sale) => h(Unsettled, { key: sale.id, till, sale })),
    (!till.hasStorage || till.copy.isUnsaved) && h(Notice, { kind: "bad" }, t("no_storage")),
    tills.length > 0 &&
      h(
        Notice,
        null,
        h("p", null, t("which_till")),
        h(
          "div",
          { class: "buttons" },
          tills.map((one) =>
            h(
              "button",
              { type: "button", class: "quiet", onClick: () => till.chooseTill(one.till) },
              one.name ?? one.till,
            ),
          ),
        ),
      ),
    till.hasUpdate &&
      !till.cart.isPaying &&
      h(
        Notice,
        null,
        h("p", null, t("update_ready")),
        h("button", { type: "button", class: "quiet", onClick: () => location.reload() }, t("reload")),
      ),
  );
}
