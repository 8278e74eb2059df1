// The saved quotes of all locations, and the page of one.

import {
  describeQuote,
  MailQuote,
  PrintQuote,
  QuoteGoods,
  quoteList,
  quoteMark,
  quoteTitle,
  successorLink,
  useQuotes,
  WithdrawQuote,
} from "../../shared/quotes.js";
import { call } from "../../ui/api.js";
import { dateTime, money } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { startFromQuote } from "../basket/quote-basket.js";
import { icon } from "../icons.js";
import { keyFigure, PaneHead, Panes } from "../panes.js";
import { useScanField } from "../scan/scan-field.js";

/** @import { Till } from "../till.js" */

const t = texts("quotes");
const orders = texts("orders");

/** @param {string} quoteId */
const linkTo = (quoteId) => href("orders", "quotes", quoteId);

/** The open quotes, or all that a text finds. @param {{ text: string }} props */
export const Quotes = ({ text }) =>
  quoteList({
    rows: useQuotes(text ? { search: text } : { status: "OPEN" }),
    linkTo: (quote) => linkTo(quote.quote_id),
    empty: h(Empty, text ? { title: t("no_match", { text }) } : { title: t("none_open"), text: t("none_text") }),
  });

/** @param {{ till: Till, id: string }} props */
export function QuotePage({ till, id }) {
  const load = useLoad(() => call("GET", "/quotes/{quote_id}", { path: { quote_id: id } }), [id]);
  useScanField(till, { label: t("search"), onText: (typed) => go("orders", "quotes", typed) });
  const back = [href("orders", "quotes"), t("title")];

  /** @param {import("../../shared/quotes.js").Quote} quote */
  function draw(quote) {
    const isOpen = quote.status === "OPEN";
    const next = [
      h(
        "div",
        { class: "order-standing" },
        quote.customer_name && h("p", { class: "customer-line" }, icon("person"), quote.customer_name),
        keyFigure(orders("total"), money(quote.total, quote.currency)),
        h("p", { class: "small" }, describeQuote(quote)),
      ),
      h(
        "div",
        { class: "next-steps" },
        h(Action, { class: "large", run: () => startFromQuote(till, quote) }, t(isOpen ? "start" : "start_today")),
        isOpen && [h(PrintQuote, { quote }), h(MailQuote, { quote })],
        successorLink(quote, (orderId) => href("orders", orderId), linkTo),
      ),
    ];
    return [
      h(
        PaneHead,
        { title: quoteTitle(quote), marks: quoteMark(quote), note: dateTime(quote.created_at), back },
        !isOpen && h(PrintQuote, { quote }),
        h(PrintQuote, { quote, isOther: true }),
        h(WithdrawQuote, { quote, reload: load.reload }),
      ),
      h(Panes, { next }, h(QuoteGoods, { quote })),
    ];
  }

  return [!load.data && h(PaneHead, { title: t("quote"), back }), loaded(load, draw)];
}
