// What a payment has left on a gift card, in store credit or in points.

import { money } from "../ui/formats.js";
import { texts } from "../ui/texts.js";

const t = texts("payment");

/** Return a sentence for each payment from a balance. @param {{method: string, left?: string | undefined}[]} payments */
export const describeBalances = (payments) =>
  payments.flatMap(({ method, left }) => (left === undefined ? [] : [t(`left_${method}`, { amount: money(left) })]));
