import { PaymentDialog } from "../../shared/accounts.js";
import { call } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

/** @import { Account } from "../../shared/accounts.js" */
/** @import { Invoice } from "../../shared/invoices.js" */

/** @param {Invoice} invoice */
export const takesPayment = ({ amount_due, user_id }) =>
  Number(amount_due) > 0 && Boolean(user_id) && may("pay_account");

/** Takes what is due of an invoice, as a payment to the customer's account. @param {{ invoice: Invoice, reload: () => Promise<void> }} props */
export function PayInvoice({ invoice, reload }) {
  const [account, setAccount] = useState(/** @type {Account | null} */ (null));
  async function open() {
    const found = await call("GET", "/users/{user_id}/account", { path: { user_id: String(invoice.user_id) } });
    if (Number(found.debt) <= 0) {
      throw new Mistake(texts("invoices")("nothing_on_account"));
    }
    setAccount(found);
  }
  function onClose() {
    setAccount(null);
    return reload();
  }
  return [
    h(Action, { run: open }, texts("accounts")("take_payment")),
    account && h(PaymentDialog, { account, invoice, onClose }),
  ];
}
