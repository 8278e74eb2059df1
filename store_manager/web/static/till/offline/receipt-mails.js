// Sends the requests for e-mailed receipts that wait behind their sales.
//
// Invariant: a request stays on disk with its sale until the server has accepted it, or a person discards it. It keeps
// its idempotency key, so the server accepts it once, whichever tab sends it.

/**
 * @typedef {object} WaitingMail
 * @property {string} key
 * @property {{to: string, lang: "en" | "fr"}} body
 * @property {string} [problem] Why the server refused it.
 * @typedef {import("../../ui/api.js").Refused} Refusal
 * @typedef {(order_id: string, mail: WaitingMail) => Promise<{result?: unknown, refusal?: Refusal}>} PostMail
 */

/** After these, the same request succeeds once somebody who may send it has signed in. */
const LOCKED = [401, 403];

/** @param {import("./outbox.js").Outbox} outbox @param {PostMail} post */
export async function sendMails(outbox, post) {
  for (const { id, order, mail } of outbox.sales) {
    if (!order || !mail || mail.problem) {
      continue;
    }
    const { result, refusal } = await post(order.order_id, mail);
    if (result) {
      await outbox.replaceMail(id, mail.key, undefined);
    } else if (refusal && !LOCKED.includes(refusal.status)) {
      await outbox.replaceMail(id, mail.key, { ...mail, problem: refusal.message });
    } else {
      return;
    }
  }
}
