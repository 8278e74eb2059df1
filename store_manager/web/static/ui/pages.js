/** The pages of the bar, each with the operation that a role needs to see its link. @type {[string, import("./schema.js").Operation][]} */
export const PAGES = [
  ["counter", "make_sale"],
  ["office", "list_products"],
  ["ring", "trace_product"],
  ["swagger", "create_key"],
];
