// The list of transfers or of purchase orders.

import { SearchField } from "../../ui/form.js";
import { date } from "../../ui/formats.js";
import { useDebounced, usePages } from "../../ui/loading.js";
import { allLocations, LocationSelect, locationOptions, worksAt } from "../../ui/locations.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { Select } from "../../ui/select.js";
import { pagedTable } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { stageMark } from "./parts.js";

/** @import { Column } from "../../ui/table.js" */
/** @import { Consignment } from "./lines.js" */
/** @import { Area } from "./parts.js" */
/** @typedef {{ status?: "OPEN" | "CLOSED", location?: string, number?: string, cursor?: string }} Query */

const t = texts("consignments");
const NUMBER_LENGTH = 8;

/** @param {Consignment} consignment */
export const idOf = (consignment) =>
  "transfer_id" in consignment ? consignment.transfer_id : consignment.purchase_order_id;

/**
 * Return the filters and the table. `describe` gives the line below a document's number.
 * @template {Consignment} Row
 * @param {{ area: Area, load: (query: Query) => Promise<{ rows: Row[], next?: string | null }>, describe: (row: Row) => string, columns?: (Column<Row> | false)[], status?: string }} options
 */
export function useList({ area, load, describe, columns = [], status: firstStatus = "OPEN" }) {
  const own = texts(area);
  const [status, setStatus] = useState(firstStatus);
  const [location, setLocation] = useState("");
  const [typed, setTyped] = useState("");
  const number = useDebounced(typed.replace(/[^a-z0-9]/gi, ""));
  const pages = usePages(
    async (cursor) => {
      if (number) {
        return number.length === NUMBER_LENGTH ? load({ number, cursor }) : { rows: [] };
      }
      return load({ status: /** @type {Query["status"]} */ (status), location, cursor });
    },
    [status, location, number],
  );
  const places = locationOptions(allLocations().filter((one) => worksAt(one.location)));
  const statuses = ["OPEN", "CLOSED", ""].map((one) => [one, t(`status_${one || "ALL"}`)]);
  return [
    h(
      "div",
      { class: "toolbar" },
      h(Select, { label: t("show"), value: status, options: statuses, onChange: setStatus }),
      h(LocationSelect, { value: location, options: [["", t("all_locations")], ...places], onChange: setLocation }),
      h(SearchField, { label: t("search"), value: typed, onInput: setTyped }),
    ),
    pagedTable({
      label: own("title"),
      pages,
      keyOf: idOf,
      empty: number
        ? h(Empty, { title: own("no_number"), text: t("number_hint") })
        : h(Empty, { title: own(status === "OPEN" ? "none_open" : "none"), text: own("explanation") }),
      columns: [
        {
          title: t("number"),
          cell: (row) =>
            h("div", { class: "named" }, h("a", { href: href(area, idOf(row)) }, row.number), describe(row)),
        },
        { title: t("created"), isWide: true, cell: (row) => date(String(row.created_at)) },
        { title: t("expected_on"), isWide: true, cell: (row) => row.expected_on && date(row.expected_on) },
        { title: t("status"), cell: (row) => stageMark(area, row) },
        ...columns,
      ],
    }),
  ];
}
