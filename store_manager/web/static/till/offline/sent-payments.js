// Finds out what became of an order's payment whose response never came.

import { call, Refused } from "../../ui/api.js";

/**
 * Send the request of a part payment again, and tell whether the store has booked it, now or before.
 * Its key and its version keep it from being booked twice. If it is refused, its tenders stay, to be given back.
 * Throws if the outcome is still unknown.
 * @param {import("./part-payments.js").PartPayments} partPayments
 * @param {string} id @param {import("./part-payments.js").Sent} sent
 */
export async function sendAgain(partPayments, id, sent) {
  try {
    await call("POST", "/orders/{order_id}/payment", { ...sent, quiet: true });
  } catch (error) {
    if (!(error instanceof Refused) || [401, 403].includes(error.status)) {
      throw error;
    }
    // The key was used, so the store has booked it for the clerk who was signed in then.
    if (error.code !== "IDEMPOTENCY_KEY_REUSED") {
      await partPayments.amend(id, (stored) => (stored.sent?.key === sent.key ? { sent: undefined } : {}));
      return false;
    }
  }
  await partPayments.forget(id);
  return true;
}
