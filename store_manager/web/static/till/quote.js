// A quote: the basket is printed or mailed, and then parked until the customer returns.

import { addressOfCustomer, MailButton, mayMail } from "../shared/mail.js";
import { printQuote } from "../shared/orders/printing.js";
import { callOnce } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { Action } from "../ui/notice.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

const t = texts("invoices");

/** @param {{till: import("./till.js").Till, onClose: () => void}} props */
export function QuoteDialog({ till, onClose }) {
  const user_id = till.cart.basket.customer?.user_id;
  const { expected_total: _, ...priced } = till.cart.request();
  const basket = { ...priced, ...(user_id && { user_id }), location: till.namedLocation };
  async function park() {
    await till.parking.park();
    onClose();
  }
  return h(
    Dialog,
    { title: t("quote"), onClose },
    h("p", null, t("quote_text")),
    h(
      "div",
      { class: "buttons" },
      ["en", "fr"].map((lang) =>
        h(Action, { class: "quiet", run: () => printQuote({ ...basket, lang }).then(park) }, t(`print_${lang}`)),
      ),
      mayMail("mail_quote") &&
        h(MailButton, {
          label: t("mail"),
          findAddress: () => addressOfCustomer(user_id),
          send: (request) => callOnce("POST", "/orders/quote/mails", { body: { ...basket, ...request } }).then(park),
        }),
      h("button", { type: "button", class: "quiet", onClick: onClose }, texts("ui")("cancel")),
    ),
  );
}
