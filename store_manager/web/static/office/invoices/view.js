// Invoices and credit notes: their list, the page of one, and one invoice for several sales.

import { h } from "../../ui/preact.js";
import { NewInvoice } from "./collective.js";
import { Invoices } from "./list.js";
import { isMonth } from "./months.js";
import { OneInvoice } from "./one.js";
import { Waiting } from "./waiting.js";

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts }) {
  const [name, userId, month] = parts;
  const key = parts.join("/");
  if (name === "new" && isMonth(month)) {
    return h(NewInvoice, { key, userId, month });
  }
  if (name === "waiting") {
    return h(Waiting, null);
  }
  return name ? h(OneInvoice, { key, number: name }) : h(Invoices, null);
}
