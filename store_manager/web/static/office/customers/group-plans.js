// What becomes of the promotions when a customer group is renamed or dissolved. No DOM.

import { isSameGroup } from "../../shared/identities.js";

/** @typedef {{ promotion_id: string, status: string, customer_groups: string[] }} Promotion */
/** @typedef {{ promotion_id: string, body: { customer_groups?: string[], starts_at?: null, ends_at?: string } }} Change */

/** @param {Promotion[]} promotions @param {string} name */
const naming = (promotions, name) =>
  promotions.filter((one) => one.customer_groups.some((group) => isSameGroup(group, name)));

/** @param {Promotion} promotion @param {string} name */
const otherGroups = (promotion, name) => promotion.customer_groups.filter((group) => !isSameGroup(group, name));

/**
 * Return the changes before and after the customers move. Meanwhile a promotion has both names, so that an
 * interruption costs nobody their prices.
 * @param {Promotion[]} promotions @param {string} former @param {string} name
 * @returns {{ before: Change[], after: Change[] }}
 */
export function planRenaming(promotions, former, name) {
  /** @param {(promotion: Promotion) => string[]} kept */
  const plan = (kept) =>
    naming(promotions, former).map((one) => ({
      promotion_id: one.promotion_id,
      body: { customer_groups: [...kept(one), name] },
    }));
  return { before: plan((one) => one.customer_groups), after: plan((one) => otherGroups(one, former)) };
}

/**
 * A promotion keeps its only group, and ends instead: without a group it would be for everybody.
 * @param {Promotion[]} promotions @param {string} name @param {string} now @returns {Change[]}
 */
export const planDissolving = (promotions, name, now) =>
  naming(promotions, name).flatMap((promotion) => {
    const { promotion_id, status } = promotion;
    const others = otherGroups(promotion, name);
    const ending = status === "SCHEDULED" ? { starts_at: null, ends_at: now } : { ends_at: now };
    const body = others.length > 0 ? { customer_groups: others } : ending;
    return others.length > 0 || status !== "ENDED" ? [{ promotion_id, body }] : [];
  });
