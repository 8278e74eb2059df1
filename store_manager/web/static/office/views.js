// The views of the back office, in the order of the menu. The first one that a role may use is where it lands.

/** @import { ComponentType } from "../ui/preact.js" */
/** @import { Route } from "../ui/routes.js" */
/** @import { Operation } from "../ui/schema.js" */
/**
 * @typedef {object} Entry
 * @property {string} name The first part of its routes, and the area of texts whose `title` the menu shows.
 * @property {Operation} needs
 * @property {() => Promise<{ View: ComponentType<Route> }>} load
 */

/** @type {Entry[]} */
export const VIEWS = [
  // Goods
  // Selling
  // The shop
];
