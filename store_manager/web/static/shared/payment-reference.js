// The field for the reference of a payment, such as the number of a cheque.

import { Field } from "../ui/form.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

/** Cash and a customer's account have no reference. @param {unknown} method The one that is chosen in the form. */
export const referenceField = (method) =>
  !["CASH", "STORE_ACCOUNT"].includes(String(method)) &&
  h(Field, { name: "reference", label: texts("payment")("reference"), maxLength: 200, autocomplete: "off" });
