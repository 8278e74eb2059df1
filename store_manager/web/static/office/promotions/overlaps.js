// The card that says which other promotions the one in the form would meet, and which of them wins.

import { nameUnits } from "../../shared/orders/labels.js";
import { call, Refused } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { loaded, useDebounced, useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { Section } from "../section.js";
import { describeDates, describeLimits } from "./words.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("promotions");

const TYPING_PAUSE_MS = 400;

/** Return null for terms that contradict each other: the form says so when it is sent. @param {string} planned */
async function readOverlaps(planned) {
  try {
    const body = JSON.parse(planned);
    return body && (await call("POST", "/promotions/overlaps", { body, quiet: true }));
  } catch (error) {
    if (error instanceof Refused && error.code === "REQUEST_INVALID") {
      return null;
    }
    throw error;
  }
}

/** @param {{ planned: Schema<"PromotionPlanned"> | null }} props It is null while a number is missing. */
export function Overlaps({ planned }) {
  const typed = useDebounced(JSON.stringify(planned), TYPING_PAUSE_MS);
  const load = useLoad(() => readOverlaps(typed), [typed]);
  return h(Section, { title: t("overlaps"), note: t("overlaps_hint") }, loaded(load, drawOverlaps));
}

/** @param {Schema<"PromotionOverlaps"> | null} found */
function drawOverlaps(found) {
  if (!found?.overlaps.length) {
    return h("p", { class: "soft" }, t(found ? "no_overlaps" : "overlaps_need_offer"));
  }
  return [
    h("ul", { class: "overlaps" }, found.overlaps.map(drawOverlap)),
    found.has_more && h("p", { class: "soft" }, t("more_overlaps")),
  ];
}

/** @param {Schema<"PromotionOverlap">} overlap */
function drawOverlap(overlap) {
  const { promotion_id, name, starts_at, ends_at, customer_groups, is_exclusive, examples } = overlap;
  const limits = [
    (starts_at || ends_at) && `${describeDates(overlap)}.`,
    describeLimits(overlap),
    customer_groups.length > 0 && t("only_for", { groups: customer_groups.join(", ") }),
    is_exclusive && t("exclusive"),
  ].filter(Boolean);
  return h(
    "li",
    { key: promotion_id },
    h("a", { href: href("promotions", promotion_id) }, name),
    limits.length > 0 && h("p", { class: "soft small" }, limits.join(" ")),
    examples.map((example) => drawExample(name, example)),
  );
}

/** @param {string} name Of the other promotion. @param {Schema<"OverlapExample">} example */
function drawExample(name, { items, winner, regular, with_this, with_other, with_both }) {
  const values = {
    name,
    goods: items.map((item) => nameUnits(item, item.quantity)).join(", "),
    regular: money(regular),
    own: money(with_this),
    other: money(with_other),
    both: money(with_both),
  };
  return h("p", null, h("strong", null, t(`wins_${winner}`, values)), " ", t(`example_${winner}`, values));
}
