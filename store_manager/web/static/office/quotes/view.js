// The saved quotes of all locations, and the page of one. They are made and used at the till.

import { useMails } from "../../shared/mail.js";
import {
  describeQuote,
  MailQuote,
  PrintQuote,
  QuoteGoods,
  quoteList,
  quoteMark,
  quoteTitle,
  STATUSES,
  successorLink,
  useQuotes,
  WithdrawQuote,
} from "../../shared/quotes.js";
import { call } from "../../ui/api.js";
import { date, dateTime, money } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useListState } from "../../ui/list/address.js";
import { Chip } from "../../ui/list/chips.js";
import { useLoad } from "../../ui/loading.js";
import { isChain, locationName } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { icon } from "../icons.js";
import { columns, factList, loadedRecord, RecordPage } from "../record.js";
import { useFirstRows } from "../record-lists.js";
import { Section } from "../section.js";

const t = texts("quotes");
const orders = texts("orders");

/** @param {string} quoteId */
const linkTo = (quoteId) => href("quotes", quoteId);

/** @param {import("../../ui/routes.js").Route} route */
export const View = ({ parts: [id] }) => (id ? h(OneQuote, { key: id, id }) : h(List, null));

function List() {
  const state = useListState({ search: "", status: ["", ...STATUSES] });
  const status = STATUSES.find((one) => one === state.values.status);
  const options = [["", t("all")], ...STATUSES.map((one) => [one, t(`status_${one}`)])];
  return [
    h(Heading, { title: t("title") }),
    quoteList({
      state,
      search: t("search"),
      chips: h(Chip, { label: t("status"), options, ...state.bind("status") }),
      rows: useQuotes({ search: state.words.slice(0, 100), status }),
      linkTo: (quote) => linkTo(quote.quote_id),
      pictureOf: () => h("span", { class: "thumbnail initial" }, icon("file")),
      empty: h(Empty, { title: t("none"), text: t("none_text") }),
    }),
  ];
}

/** The card of a customer who has quotes. @param {{ userId: string }} props */
export function CustomerQuotes({ userId }) {
  const rows = useFirstRows(useQuotes({ user_id: userId }));
  const listed = quoteList({ rows, linkTo: (quote) => linkTo(quote.quote_id), empty: null }, { hasCustomers: false });
  return Boolean(rows.data?.length || rows.error) && h(Section, { title: t("title") }, listed);
}

/** @param {{ id: string }} props */
function OneQuote({ id }) {
  const load = useLoad(() => call("GET", "/quotes/{quote_id}", { path: { quote_id: id } }), [id]);
  const mails = useMails(id);
  const back = [href("quotes"), t("title")];
  const atTill = pageUrl("/counter") + href("orders", "quotes", id);
  return loadedRecord(load, back, (quote) => {
    const { user_id, customer_name } = quote;
    const successor = successorLink(quote, (orderId) => href("sales", orderId), linkTo);
    const facts = factList([
      [orders("customer"), user_id && customer_name && h("a", { href: href("customers", user_id) }, customer_name)],
      [t("saved_on"), dateTime(quote.created_at)],
      [t("saved_by"), signedBy(quote.created_by)],
      [texts("ui")("location"), isChain() && locationName(quote.location)],
    ]);
    return h(
      RecordPage,
      {
        back,
        title: quoteTitle(quote),
        marks: quoteMark(quote),
        note: quote.status !== "OPEN" && describeQuote(quote),
        actions: [
          successor || h(PrintQuote, { quote }),
          may("make_sale") && linkButton(atTill, texts("sales")("open_at_counter"), true),
        ],
        menu: [
          successor && h(PrintQuote, { quote }),
          h(PrintQuote, { quote, isOther: true }),
          h(MailQuote, { quote, onSent: mails.reload }),
          h(WithdrawQuote, { quote, reload: load.reload }),
        ],
        figures: [
          { label: orders("total"), value: money(quote.total, quote.currency) },
          { label: t("valid_until"), value: date(quote.valid_until) },
        ],
      },
      columns(h(QuoteGoods, { quote }), h(Section, { title: texts("records")("details") }, facts, mails.list)),
    );
  });
}
