// Finds a gift card by its code, and lists those that have money.

import { call } from "../../ui/api.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { list } from "../../ui/list/list.js";
import { usePages } from "../../ui/loading.js";
import { isLimited } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go, href, pageUrl } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";

/** @import { Values } from "../../ui/form.js" */

const t = texts("gift-cards");

/** @param {Pick<import("../../ui/api.js").Schema<"GiftCard">, "kind" | "last4">} card */
export const nameOfCard = ({ kind, last4 }) =>
  last4 ? t("card", { last4 }) : t(kind === "GIFT_CARD" ? "imported_card" : "credit");

export function Lookup() {
  const form = useForm({ code: "" });
  /** @param {Values} values */
  const onSubmit = async ({ code }) =>
    go("gift-cards", (await call("POST", "/gift-cards/lookup", { body: { code } })).card_id);
  // A code is money. So it has a field of its own, and is no search, which would stand in the browser's history.
  const field = h(Field, {
    name: "code",
    label: t("code"),
    placeholder: t("code_hint"),
    required: true,
    maxLength: 64,
  });
  return [
    h(Heading, { title: t("title") }),
    h(
      "div",
      { class: "list card-lookup" },
      h(Form, { form, submit: t("look_up"), onSubmit }, h("div", { class: "list-search" }, icon("scan"), field)),
      may("report_card_balances") && !isLimited() ? h(Cards, null) : h("p", { class: "soft" }, t("about")),
    ),
  ];
}

function Cards() {
  const pages = usePages(async (cursor) => {
    const { cards, next } = await call("GET", "/gift-cards/reports/balances", { query: { cursor }, timeoutMs: 60000 });
    return { rows: cards.filter((card) => card.kind === "GIFT_CARD"), next };
  }, []);
  return list({
    label: t("title"),
    rows: pages,
    keyOf: (card) => card.card_id,
    linkTo: (card) => href("gift-cards", card.card_id),
    empty: h(
      Empty,
      {
        title: t("none_owed"),
        text: t("none_owed_text"),
        picture: h("div", { class: "drawn-gift-card" }, icon("gift")),
      },
      may("make_sale") && h("a", { class: "button", href: pageUrl("/counter") }, t("sell")),
    ),
    summary: t("about"),
    columns: [
      {
        title: t("one_card"),
        cell: nameOfCard,
        note: (card) => Number(card.held) > 0 && `${t("held")} · ${money(card.held)}`,
      },
      {
        title: t("balance"),
        place: "figure",
        isNumber: true,
        cell: (card) => money(card.balance),
      },
    ],
  });
}
