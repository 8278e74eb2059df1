// Names what a colleague is asked to approve.

/** These calls need the right to another operation, whose text would mislead. @type {Record<string, string | undefined>} */
const WISHES = {
  "batch_prices PUT /orders/{id}/customer": "pass_on_prices",
  "batch_prices PATCH /users/{id}": "change_privileged_customer",
  "set_account PATCH /users/{id}": "change_privileged_customer",
  "return_items PATCH /orders/{id}": "overwrite_note",
  "set_account POST /users/{id}/account/payments": "overpayment",
};

const ID = /[0-9a-f-]{36}/i;

/** Return the name of the text. @param {string} operation What the role lacks. @param {{ method: string, path: string }} call */
export const wishOf = (operation, { method, path }) =>
  `approve_${WISHES[`${operation} ${method} ${path.replace(ID, "{id}")}`] ?? operation}`;
