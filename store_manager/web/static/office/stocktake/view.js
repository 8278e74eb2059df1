// Stocktakes: the list, the start of one, and the way to one. Several people count while the shop sells.

import { call, callOnce } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { dateTime, number } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { LocationChip } from "../../ui/list/chips.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { isChain, locationName, useLocation } from "../../ui/locations.js";
import { Empty, Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { SelectionFields } from "../goods/facets.js";
import { icon } from "../icons.js";
import { DialogButton, loadedRecord } from "../record.js";
import { OneShelf, OneStocktake, scopeOf, statusMark, titleOf } from "./one.js";
import { formerTally } from "./shelf-draft.js";

const t = texts("stocktake");

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [id, part, shelfId] }) {
  return id ? h(Page, { key: id, id, part, shelfId }) : h(List, null);
}

/** @param {{ id: string, part?: string, shelfId?: string }} props */
function Page({ id, part, shelfId }) {
  const load = useLoad(() => call("GET", "/stocktakes/{stocktake_id}", { path: { stocktake_id: id } }), []);
  const { reload } = load;
  return loadedRecord(load, [href("stocktake"), t("title")], (stocktake) =>
    shelfId ? h(OneShelf, { key: shelfId, stocktake, shelfId, reload }) : h(OneStocktake, { stocktake, part, reload }),
  );
}

function List() {
  const location = useLocation();
  const rows = usePages(
    async (cursor) => {
      const { stocktakes, next } = await call("GET", "/stocktakes", { query: { location, cursor } });
      return { rows: stocktakes, next };
    },
    [location],
  );
  const hasOpen = Boolean(rows.data?.some((one) => one.status === "OPEN"));
  const dialog = (/** @type {() => void} */ onClose) => h(Start, { location, hasOpen, onClose });
  return [
    h(
      Heading,
      { title: t("title") },
      h(LocationChip, null),
      may("start_stocktake") && h(DialogButton, { label: t("new"), dialog, class: "" }),
    ),
    formerTally(location).draft.lines.length > 0 && h(Notice, { kind: "warn" }, t("former_list")),
    list({
      label: t("title"),
      rows,
      empty: h(Empty, { picture: icon("scan"), title: t("none"), text: t("none_text") }),
      keyOf: (one) => String(one.stocktake_id),
      linkTo: (one) => href("stocktake", String(one.stocktake_id)),
      columns: [
        { title: t("title"), isLong: true, cell: titleOf, note: (one) => one.name && scopeOf(one) },
        { title: t("started_at"), place: "note", cell: (one) => dateTime(one.created_at) },
        { title: t("shelves"), isNumber: true, cell: (one) => number(one.shelves) },
        { title: t("status"), place: "mark", cell: statusMark },
      ],
    }),
  ];
}

/** @param {{ location: string, hasOpen: boolean, onClose: () => void }} props */
function Start({ location, hasOpen, onClose }) {
  const form = useForm({ name: "" });
  const [scope, setScope] = useState({});
  /** @param {Record<string, any>} values */
  async function onSubmit({ name }) {
    const started = await callOnce("POST", "/stocktakes", { body: { name: name ?? undefined, location, ...scope } });
    go("stocktake", String(started.stocktake_id));
  }
  return h(
    Dialog,
    { title: isChain() ? `${t("new")} – ${locationName(location)}` : t("new"), onClose },
    h(
      Form,
      { form, submit: t("start"), onSubmit, onCancel: onClose },
      hasOpen && h(Notice, { kind: "warn" }, t("other_is_open")),
      h(Field, { name: "name", label: t("name"), maxLength: 100 }),
      h(SelectionFields, { value: scope, onChange: setScope }),
    ),
  );
}
