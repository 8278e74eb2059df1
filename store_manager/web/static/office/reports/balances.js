// The report of what the shop owes on gift cards and as store credit.

import { unitsOf } from "../../shared/orders/labels.js";
import { call } from "../../ui/api.js";
import { money } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Empty, Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { nameOfCard } from "../gift-cards/list.js";
import { keyFigures } from "./figures.js";
import { cutNote, footnote, total } from "./parts.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("gift-cards");

const MAX_CARDS = 500;

async function loadPages() {
  /** @type {Schema<"CardBalances">[]} */
  const pages = [];
  do {
    const query = { cursor: pages.at(-1)?.next };
    pages.push(await call("GET", "/gift-cards/reports/balances", { query, timeoutMs: 60000 }));
  } while (pages.at(-1)?.next);
  return pages;
}

export function Balances() {
  return loaded(useLoad(loadPages, []), (pages) => {
    const cards = pages.flatMap((page) => page.cards).sort((one, other) => Number(other.balance) - Number(one.balance));
    const giftCards = total(pages, (page) => page.gift_cards);
    const credit = total(pages, (page) => page.store_credit);
    const points = total(pages, (page) => page.points);
    const [{ journal_gift_cards, journal_store_credit, journal_points, journal_receivables }] = pages;
    const agrees =
      unitsOf(giftCards) === unitsOf(journal_gift_cards) && unitsOf(credit) === unitsOf(journal_store_credit);
    const journal = { gift_cards: money(journal_gift_cards), store_credit: money(journal_store_credit) };
    return [
      keyFigures([
        { name: "account_gift_cards", value: giftCards },
        { name: "account_store_credit", value: credit },
        Number(points) !== 0 && { name: "account_loyalty_points", value: points },
      ]),
      unitsOf(points) !== unitsOf(journal_points) &&
        h(Notice, { kind: "warn" }, texts("points")("journal_differs", { amount: money(journal_points) })),
      !agrees && h(Notice, { kind: "warn" }, t("journal_differs", journal)),
      cards.length === 0
        ? h(Empty, { title: t("none_owed") })
        : table({
            label: texts("reports")("report_balances"),
            rows: cards.slice(0, MAX_CARDS),
            columns: [
              {
                title: t("one_card"),
                cell: (one) => h("a", { href: href("gift-cards", one.card_id) }, nameOfCard(one)),
              },
              { title: t("balance"), isNumber: true, cell: (one) => money(one.balance) },
              { title: t("held"), isNumber: true, isWide: true, cell: (one) => money(one.held) },
            ],
          }),
      cards.length > MAX_CARDS && cutNote(MAX_CARDS),
      agrees && footnote(t("journal_agrees", journal)),
      Number(journal_receivables) !== 0 &&
        may("report_debts") &&
        footnote([
          `${texts("accounts")("total", { amount: money(journal_receivables) })} `,
          h("a", { href: href("customers", "debts") }, texts("accounts")("debts")),
        ]),
    ];
  });
}
