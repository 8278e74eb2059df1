// The suppliers that only products name so far, for example after an import.

import { hasWords, plain } from "../../shared/plain-text.js";
import { call } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { Action } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { findOrAddSupplier, listSuppliers } from "./form.js";

/** @import { Schema } from "../../ui/api.js" */

const t = texts("suppliers");
const MAX_OFFERED = 12;

/** Return the names in alphabetical order, or none for who may add no supplier. @param {Schema<"Supplier">[]} suppliers */
export async function listTypedNames(suppliers) {
  if (!may("create_supplier")) {
    return [];
  }
  /** @type {string[]} */
  const names = [];
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {Schema<"SupplierNamePage">} */
    const page = await call("GET", "/suppliers/names", { query: { cursor, limit: 100 } });
    names.push(...page.suppliers.map((one) => one.name));
    cursor = page.next;
  } while (cursor);
  const known = new Set(suppliers.flatMap((one) => [one.name, ...(one.former_names ?? [])]).map(plain));
  return names.filter((name) => !known.has(plain(name)));
}

/** Offers to add those that fit a search. @param {{ search: string }} props */
export function TypedNames({ search }) {
  const { data = [] } = useLoad(async () => {
    const [current, archived] = await Promise.all([listSuppliers(), listSuppliers(true)]);
    return listTypedNames([...current, ...archived]);
  }, []);
  const names = data.filter((name) => hasWords(search, [name]));
  /** @param {string} name */
  function drawButton(name) {
    const run = async () => go("suppliers", await findOrAddSupplier(name));
    return h(Action, { key: name, run, class: "quiet" }, t("add_named", { name }));
  }
  return (
    names.length > 0 &&
    h(
      "div",
      { class: "card stack" },
      h("p", null, t("only_named", { count: names.length })),
      h("div", { class: "buttons" }, names.slice(0, MAX_OFFERED).map(drawButton)),
      names.length > MAX_OFFERED && h("p", { class: "soft" }, t("find_named")),
    )
  );
}
