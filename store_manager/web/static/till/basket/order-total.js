// An order keeps the promotions of its time, and the till knows only their present form. So the server tells the total.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { call, Refused } from "../../ui/api.js";
import { useLayoutEffect } from "../../ui/preact.js";
import { needsApproval } from "../checkout.js";

/** No order costs this. So the server changes nothing, and its refusal names the right total. */
const WRONG_TOTAL = "987654321";

/**
 * Return what an order would cost with these items, or nothing if the server does not say.
 * @param {string} order_id @param {ReturnType<import("./cart.js").Cart["request"]>} request
 */
async function readTotal(order_id, request) {
  const body = { ...request, expected_total: WRONG_TOTAL };
  const refusal = await call("PUT", "/orders/{order_id}/items", { path: { order_id }, body, quiet: true }).then(
    () => undefined,
    (error) => (error instanceof Refused ? error : undefined),
  );
  return refusal?.code === "TOTAL_CHANGED" ? String(refusal.problem.total) : undefined;
}

/** Keep the total of an order that is being changed at the server's. Saving checks it again. @param {import("../till.js").Till} till */
export function useOrderTotal(till) {
  const { cart, places } = till;
  const { order } = cart.basket;
  const asked =
    order?.campaign && !cart.isEmpty && till.isOnline && !needsApproval(till)
      ? { ...cart.request(), expected_total: toDecimal(cart.priced.ownTotal, places) }
      : undefined;
  useLayoutEffect(() => {
    if (!(order && asked)) {
      return undefined;
    }
    let isWanted = true;
    readTotal(order.order_id, asked).then((total) => {
      const { basket, priced } = cart;
      if (isWanted && total !== undefined && basket.order?.order_id === order.order_id) {
        const difference = toUnits(total, places) - priced.ownTotal;
        cart.set({ ...basket, order: { ...basket.order, correction: difference ? String(difference) : undefined } });
      }
    });
    return () => {
      isWanted = false;
    };
  }, [order?.order_id, order?.version, JSON.stringify(asked)]);
}
