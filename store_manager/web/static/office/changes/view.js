// Who did what: the list of changes, newest first.

import { roleName } from "../../session/pins.js";
import { differenceMark } from "../../shared/shift-report.js";
import { call, download } from "../../ui/api.js";
import { SearchField } from "../../ui/form.js";
import { dateTime, money, today } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { useDebounced, usePages } from "../../ui/loading.js";
import { locationName } from "../../ui/locations.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useId, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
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
      h(Filter, {
        label: t("what"),
        options: [...SELECTIONS, ...KINDS].map((one) => [one, t(`kind_${one}`)]),
        onChoose: setKind,
      }),
      h(Filter, {
        label: t("when"),
        options: ["1", "7", "30"].map((one) => [one, t(`days_${one}`)]),
        onChoose: setDays,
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

/** @param {{ label: string, options: string[][], onChoose: (value: string) => void }} props */
function Filter({ label, options, onChoose }) {
  const id = useId();
  /** @param {Event} event */
  const onChange = (event) => onChoose(/** @type {HTMLSelectElement} */ (event.target).value);
  const choices = [["", t("any")], ...options].map(([value, text]) => h("option", { value }, text));
  return h("div", { class: "field" }, h("label", { for: id }, label), h("select", { id, onChange }, choices));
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
  const name = kind === "TILL" ? tillName(label ?? "") : label || (view && t("open"));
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
  if (name === "kind") {
    return translate(`key_${values}`, values);
  }
  if (!name || values === undefined) {
    return translate(`field_${name}`, text);
  }
  const write = name === "role" ? roleName : MONEY_FIELDS.includes(name) ? money : String;
  const shown = values.split(/ (?:->|→) /).map((value) => write(value));
  const label = translate(`field_${name}`, name) + (location ? ` (${locationName(location)})` : "");
  return t("field", { name: label, values: shown.join(" → ") });
}
