// One sale. Money changes hands only at the till, which knows its drawer.

import { OrderDetails } from "../../shared/orders/details.js";
import { CustomerName, locationMark, orderTitle, statusMark } from "../../shared/orders/labels.js";
import { call } from "../../ui/api.js";
import { dateTime } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Flags } from "./flags.js";

const t = texts("sales");

/** @param {{ id: string }} props */
export function Sale({ id }) {
  const load = useLoad(() => call("GET", "/orders/{order_id}", { path: { order_id: id } }), [id]);
  const isFlagged = Boolean(load.data?.flags.length) && may("list_flagged_sales");
  return [
    h(
      Heading,
      {
        title: load.data ? orderTitle(load.data) : t("sale"),
        back: isFlagged ? [href("sales", "flagged"), t("flagged")] : [href("sales"), t("title")],
      },
      may("make_sale") &&
        h("a", { class: "button quiet", href: pageUrl("/counter") + href("orders", id) }, t("open_at_counter")),
    ),
    loaded(load, (order) => [
      h(
        "p",
        { class: "order-facts" },
        statusMark(order),
        locationMark(order),
        h("span", { class: "soft" }, dateTime(order.created_at)),
        order.user_id &&
          may("get_user") &&
          h(
            "a",
            { href: href("customers", order.user_id) },
            h(CustomerName, { id: order.user_id, name: order.customer_name }),
          ),
        may("get_gift_card") &&
          order.lines.map(({ card_id, name }) => card_id && h("a", { href: href("gift-cards", card_id) }, name)),
      ),
      order.flags.length > 0 && h(Flags, { order, onReviewed: load.reload }),
      h(OrderDetails, { order }),
    ]),
  ];
}
