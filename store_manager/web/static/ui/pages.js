/** @typedef {[string, import("./schema.js").Operation][]} Pages Each with the operation that a role needs to see its link. */

/** The pages of the bar. @type {Pages} */
export const PAGES = [
  ["counter", "make_sale"],
  ["office", "list_products"],
];

/** The pages for students and developers. @type {Pages} */
export const TECHNICAL_PAGES = [
  ["ring", "trace_product"],
  ["swagger", "create_key"],
];
