// Import and export. A file is previewed first, and can be undone later.

import { download } from "../../ui/api.js";
import { Heading } from "../../ui/heading.js";
import { isChain, locationName, ownLocations, useLocation } from "../../ui/locations.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { Section } from "../section.js";
import { EarlierImports } from "./earlier.js";
import { FileImport } from "./file.js";

/** @import { Operation } from "../../ui/schema.js" */

const t = texts("import");

/** @type {[string, string, Operation][]} */
const EXPORTS = [
  ["export_products", "/products", "list_products"],
  ["export_stock", "/stocks/reports/overview-stocks", "report_stocks"],
  ["export_customers", "/users", "list_users"],
];

export function View() {
  const [changes, setChanges] = useState({ imports: 0, undos: 0 });
  useLocation();
  const exports = EXPORTS.filter(([, , needs]) => may(needs)).flatMap(([name, path]) => {
    const places = name === "export_stock" && isChain() ? ownLocations().map((one) => one.location) : [undefined];
    return places.map((location) => {
      const label = location ? `${t(name)} (${locationName(location)})` : t(name);
      return h(
        Action,
        { class: "quiet", run: () => download(path, { location }, `${label}.csv`) },
        icon("download"),
        label,
      );
    });
  });
  /** @param {"imports" | "undos"} name */
  const count = (name) => () => setChanges((old) => ({ ...old, [name]: old[name] + 1 }));
  return h(
    "div",
    { class: "stack import" },
    h(Heading, { title: t("title") }),
    may("read_spreadsheet") && h(FileImport, { undos: changes.undos, onImported: count("imports") }),
    h(Section, { title: t("export"), note: t("export_text") }, h("div", { class: "exports" }, exports)),
    may("list_actions") && h(EarlierImports, { imports: changes.imports, onUndone: count("undos") }),
  );
}
