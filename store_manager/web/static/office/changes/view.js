// Who did what: the list of changes, newest first.

import { roleName } from "../../session/pins.js";
import { CustomerName, methodName } from "../../shared/orders/labels.js";
import { differenceMark } from "../../shared/shift-report.js";
import { call, download } from "../../ui/api.js";
import { SearchField } from "../../ui/form.js";
import { date, dateTime, money, today } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useDebounced, usePages } from "../../ui/loading.js";
import { locationName } from "../../ui/locations.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { readSignature, tillName } from "../../ui/shop-names.js";
import { pagedTable } from "../../ui/table.js";
import { hasText, texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Route } from "../../ui/routes.js" */
/** @typedef {Schema<"Change">} Change */

const t = texts("changes");

const KINDS = /** @type {const} */ ([
  "ORDER",
  "TILL",
  "GIFT_CARD",
  "PRODUCT",
  "PROMOTION",
  "STOCK",
  "USER",
  "LOCATION",
  "STAFF",
  "ACCESS_KEY",
]);
const SELECTIONS = /** @type {const} */ (["discounts", "refunds"]);
const MONEY_FIELDS = ["expected", "counted", "left_in_drawer", "discount"];

/** The view that shows each kind of thing. @type {Record<string, string>} */
const VIEW_OF_KIND = {
  ORDER: "sales",
  PRODUCT: "products",
  STOCK: "products",
  USER: "customers",
  GIFT_CARD: "gift-cards",
};

/** The kinds whose label is a code. @type {Record<string, ((code: string) => string) | undefined>} */
const NAME_OF_CODE = { TILL: tillName, LOCATION: locationName };

/** Return a text if there is one, or else the API's own word. @param {string} name @param {string} word */
const translate = (name, word) => (hasText("changes", name) ? t(name) : word);

/** @param {Route} route `?id=` limits the list to one thing. */
export function View({ query: route }) {
  const [by, setBy] = useState("");
  const [kind, setKind] = useState("");
  const [days, setDays] = useState("");
  const query = {
    by: useDebounced(by).trim().slice(0, 60),
    kind: KINDS.find((one) => one === kind),
    only: SELECTIONS.find((one) => one === kind),
    since: days && today(1 - Number(days)),
    id: route.get("id"),
  };
  const pages = usePages(
    async (cursor) => {
      const page = await call("GET", "/changes", { query: { ...query, cursor, limit: 50 } });
      return { rows: page.changes, next: page.next };
    },
    [JSON.stringify(query)],
  );
  const isFiltered = Object.values(query).some(Boolean);
  return [
    h(
      Heading,
      { title: t("title"), back: query.id ? [href("changes"), t("all")] : undefined },
      h(Action, { run: () => download("/changes", query, `changes-${today()}.csv`), class: "quiet" }, t("download")),
    ),
    h(
      "div",
      { class: "toolbar" },
      may("list_users") && h(SearchField, { label: t("person"), value: by, onInput: setBy }),
      h(Select, {
        label: t("what"),
        value: kind,
        options: [["", t("any")], ...[...SELECTIONS, ...KINDS].map((one) => [one, t(`kind_${one}`)])],
        onChange: setKind,
      }),
      h(Select, {
        label: t("when"),
        value: days,
        options: [["", t("any")], ...["1", "7", "30"].map((one) => [one, t(`days_${one}`)])],
        onChange: setDays,
      }),
    ),
    pagedTable({
      label: t("title"),
      pages,
      empty: h(Empty, { title: t(isFiltered ? "no_match" : "none"), text: t(query.by ? "whole_name" : "none_text") }),
      columns: [
        {
          title: t("who"),
          cell: (change) => [h("div", { class: "soft small" }, dateTime(change.at)), describePerson(change)],
        },
        { title: t("what"), cell: describeChange },
        { title: t("amount"), isNumber: true, cell: describeAmount },
      ],
    }),
  ];
}

/** @param {Change} change */
function describePerson({ by }) {
  const { name, other, relation } = readSignature(by);
  if (other) {
    return [name, h("div", { class: "soft small" }, t(relation, { name: other }))];
  }
  return by && by !== "store-manager" ? by : h("span", { class: "soft" }, t(by ? "the_store" : "nobody"));
}

/** @param {Change} change */
function describeChange({ kind, action, id, label, details, discount }) {
  const view = action === "DELETED" ? undefined : VIEW_OF_KIND[kind ?? ""];
  // The list keeps no name of a customer, so that erasing the customer leaves none.
  const customer = kind === "USER" && view && may("get_user") && h(CustomerName, { id });
  const name = NAME_OF_CODE[kind ?? ""]?.(label ?? "") ?? (customer || label || (view && t("open")));
  const fields = [...(details?.split("; ") ?? []), ...(discount ? [`discount: ${discount}`] : [])];
  return [
    translate(`${kind}_${action}`, `${translate(`kind_${kind}`, kind ?? "")} · ${action}`),
    " ",
    view ? h("a", { href: href(view, id) }, name) : name && h("strong", null, name),
    fields.length > 0 && h("div", { class: "soft small details" }, fields.map(describeField).join(" · ")),
  ];
}

/** @param {Change} change */
function describeAmount({ action, amount }) {
  return amount && (action === "CLOSED" ? differenceMark({ difference: amount }) : money(amount));
}

/** Return `price: 5.00 -> 4.50` in the page's language. @param {string} text */
function describeField(text) {
  const [, name, location, values] = text.match(/^(\w+)(?: at ([\w-]+))?(?:: (.*))?$/s) ?? [];
  const word = hasText("products", name) ? texts("products")(name) : undefined;
  if (name === "kind") {
    return translate(`key_${values}`, values);
  }
  if (!name || values === undefined) {
    return translate(`field_${name}`, word ?? text);
  }
  const shown = values.split(/ (?:->|→) /).map((value) => describeValue(name, value));
  const label = translate(`field_${name}`, word ?? name) + (location ? ` (${locationName(location)})` : "");
  return t("field", { name: label, values: shown.join(" → ") });
}

/** @param {string} name @param {string} value */
function describeValue(name, value) {
  if (/_(at|from|until)$/.test(name) && Date.parse(value)) {
    // The store writes times in UTC, some of them without the Z.
    return value.length > 10
      ? dateTime(value.replace(" ", "T").replace(/(:\d\d)(\.\d+)?(Z|\+00:00)?$/, "$1Z"))
      : date(value);
  }
  if (/^(none|null)$/.test(value) && name !== "note" && name !== "name") {
    return texts("edits")("none");
  }
  const write = name === "role" ? roleName : name.endsWith("_method") ? methodName : String;
  return MONEY_FIELDS.includes(name) ? money(value) : write(value);
}
