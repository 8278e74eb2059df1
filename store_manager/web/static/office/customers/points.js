// A customer's loyalty points, and what has changed them.

import { call, callOnce } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { dateTime, money, number } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { Section } from "../section.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("points");

const FIRST_CHANGES = 5;

/** @param {Schema<"PointsBalance">} balance */
export const describePoints = ({ points, value }) => t("balance", { count: points, value: money(value) });

/** Draws nothing for a customer who never had points. @param {{ userId: string, balance: Schema<"PointsBalance">, onVoided: () => unknown }} props */
export function PointsHistory({ userId, balance, onVoided }) {
  const path = { user_id: userId };
  const load = useLoad(() => call("GET", "/users/{user_id}/points/history", { path }), [balance.points]);
  const [showsAll, setShowsAll] = useState(false);

  async function voidAll() {
    const title = t("void_question", { count: balance.points });
    if (await confirm({ title, text: t("void_text"), action: t("void"), isDanger: true })) {
      await callOnce("POST", "/gift-cards/{card_id}/voids", { path: { card_id: balance.card_id }, body: {} });
      await onVoided();
    }
  }

  /** @param {Schema<"PointsChange">[]} changes */
  const draw = (changes) =>
    h(
      Section,
      {
        title: t("history"),
        buttons: balance.points > 0 && may("void_gift_card") && h(Action, { run: voidAll, class: "quiet" }, t("void")),
      },
      balance.missing > 0 && h("p", { class: "notice warn" }, t("missing", { count: balance.missing })),
      table({
        label: t("changes"),
        rows: showsAll ? changes : changes.slice(0, FIRST_CHANGES),
        columns: [
          {
            title: t("change"),
            cell: ({ kind, at }) =>
              h("div", { class: "named" }, t(kind), h("span", { class: "soft small" }, dateTime(at))),
          },
          {
            title: t("order"),
            cell: ({ order_id, order_number }) =>
              order_id && h("a", { class: "number", href: href("sales", order_id) }, order_number),
          },
          { title: t("by"), isWide: true, cell: (one) => signedBy(one.made_by) },
          { title: t("points"), isNumber: true, cell: ({ points }) => (points > 0 ? "+" : "") + number(points) },
        ],
      }),
      !showsAll &&
        changes.length > FIRST_CHANGES &&
        h("button", { type: "button", class: "quiet more", onClick: () => setShowsAll(true) }, t("show_all")),
    );
  return loaded(load, ({ changes }) => changes.length > 0 && draw(changes));
}
