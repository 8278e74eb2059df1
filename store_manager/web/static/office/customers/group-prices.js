// The card that says which prices a customer group gets.

import { promotionsOf } from "../../shared/customer-groups.js";
import { call } from "../../ui/api.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { dealOf } from "../promotions/sorts.js";
import { describe, describeDates, describeLimits, MAX_NAMED, useProductNames } from "../promotions/words.js";
import { nothing } from "../record-lists.js";
import { Entry, entryList, Section } from "../section.js";

/** @import { Promotion } from "../../shared/customer-groups.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */

const t = texts("customer-groups");

/** @param {{ name: string, note?: ComponentChildren, buttons?: ComponentChildren }} props */
export function GroupPrices({ name, note, buttons }) {
  const load = useLoad(async () => promotionsOf((await call("GET", "/promotions")).promotions, name), [name]);
  useProductNames((load.data ?? []).flatMap(({ products }) => (products.length > MAX_NAMED ? [] : products)));
  return h(
    Section,
    { title: t("prices"), note, buttons },
    loaded(load, (promotions) =>
      promotions.length > 0 ? entryList(promotions.map(drawPromotion)) : nothing(t("usual_prices")),
    ),
  );
}

/** @param {Promotion} promotion */
function drawPromotion(promotion) {
  const { promotion_id, name, status, ends_at } = promotion;
  const dates = (status === "SCHEDULED" || ends_at) && `${describeDates(promotion)}.`;
  return h(Entry, {
    name: may("create_promotion") ? h("a", { href: href("promotions", promotion_id) }, name) : name,
    note: [describe(dealOf(promotion)), dates, describeLimits(promotion)].filter(Boolean).join(" "),
  });
}
