// Finds a customer by name, phone or e-mail, or adds one.

import { call } from "../ui/api.js";
import { SearchField } from "../ui/form.js";
import { loaded, useDebounced, useLoad } from "../ui/loading.js";
import { h, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { CustomerForm } from "./customer-form.js";

/** @import { User } from "./customer-form.js" */

const t = texts("counter");

/** Return the field of a customer that a search text belongs in. @param {string} text */
const fieldOf = (text) => (text.includes("@") ? "email" : /^[\d\s()+.-]+$/.test(text) ? "phone" : "name");

/** Return what tells a customer from a namesake. @param {User} user */
export const describeCustomer = (user) => [user.name, user.phone ?? user.email].filter(Boolean).join(" · ");

/**
 * Return the `search` with its results, the dialog for a `newCustomer`, and the `text` that is typed.
 * @param {boolean} mayAdd @param {(user: User) => void} onChoose @param {string} [unreachable] What it says without the server.
 */
export function useCustomerSearch(mayAdd, onChoose, unreachable) {
  const [typed, setTyped] = useState("");
  const [isAdding, setAdding] = useState(false);
  const text = typed.trim();
  const wanted = useDebounced(text);
  const found = useLoad(
    async () => (wanted.length < 2 ? null : call("GET", "/users", { query: { search: wanted, limit: 8 } })),
    [wanted],
  );
  /** @param {User} user */
  function choose(user) {
    onChoose(user);
    setTyped("");
    setAdding(false);
  }
  /** @param {User} user */
  const choice = (user) =>
    h("button", { type: "button", class: "quiet", onClick: () => choose(user) }, describeCustomer(user));
  const search = [
    h(SearchField, { label: t("customer_search"), value: typed, autofocus: true, onInput: setTyped }),
    loaded(
      found,
      (page) => page && (page.users.length ? page.users.map(choice) : h("p", { class: "soft" }, t("no_customer"))),
      unreachable,
    ),
    text &&
      mayAdd &&
      h("button", { type: "button", class: "quiet", onClick: () => setAdding(true) }, t("add_customer")),
  ];
  const newCustomer =
    isAdding && h(CustomerForm, { typed: { [fieldOf(text)]: text }, onSaved: choose, onClose: () => setAdding(false) });
  return { search, newCustomer, text };
}
