// What the store allows with an order.

/** @import { Schema } from "../../ui/api.js" */

/**
 * Tell whether the state of an order allows an action. An order from a server of 1.5.0 lists none.
 * @param {Partial<Pick<Schema<"Order">, "actions">>} order @param {Schema<"OrderAction">} action
 */
export const allows = ({ actions = [] }, action) => actions.includes(action);
