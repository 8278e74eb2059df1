// One stocktake: count, look at its lists, and book it. Or one of its shelves.

import { call, Refused } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { explain } from "../../ui/errors.js";
import { dateTime } from "../../ui/formats.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { isChain, locationName } from "../../ui/locations.js";
import { Action, Notice, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { nameCell } from "../goods/catalogue.js";
import { FACETS } from "../goods/facets.js";
import { askToUndo } from "../goods/undo.js";
import { showUnits } from "../goods/units.js";
import { RecordPage } from "../record.js";
import { Finding } from "../section.js";
import { askToBook, book } from "./booking.js";
import { Counting } from "./counting.js";
import { Differences, pathOf, shelfList, shelfName, Uncounted, useShelves } from "./review.js";
import { hasUnsavedShelf } from "./shelf-draft.js";

/** @import { Stocktake } from "./review.js" */

const t = texts("stocktake");
const LOOKS = { OPEN: "warn", BOOKING: "bad", BOOKED: "good", DISCARDED: "" };

/** @param {Stocktake} stocktake */
export const scopeOf = (stocktake) => FACETS.flatMap((facet) => stocktake[facet] ?? []).join(", ") || t("everything");

/** @param {Stocktake} stocktake */
export const titleOf = (stocktake) => stocktake.name ?? scopeOf(stocktake);

/** @param {Stocktake} stocktake */
export const statusMark = ({ status }) => h("span", { class: `mark ${LOOKS[status]}` }, t(`status_${status}`));

/** Return the parts that a stocktake has for the caller. The first is the default. @param {Stocktake} stocktake */
function listParts({ status }) {
  const differences = may("list_stocktake_differences") && status !== "DISCARDED" ? ["differences"] : [];
  return status === "OPEN" ? ["count", "shelves", ...differences, "uncounted"] : [...differences, "shelves"];
}

/** @param {{ stocktake: Stocktake, part?: string, reload: () => Promise<void> }} props */
export function OneStocktake({ stocktake, part: wanted = "", reload }) {
  const { status, action_id } = stocktake;
  const id = pathOf(stocktake).stocktake_id;
  const [progress, setProgress] = useState({ isRunning: false, failure: "" });
  const [undos, setUndos] = useState(0);
  const shelves = useShelves(stocktake);
  const parts = listParts(stocktake);
  const part = parts.includes(wanted) ? wanted : parts[0];

  async function finish() {
    const zeroes = status === "OPEN" ? await askToBook(stocktake) : Boolean(stocktake.zero_uncounted);
    if (zeroes === null) {
      return;
    }
    setProgress({ isRunning: true, failure: "" });
    const failure = await book(stocktake, zeroes, reload).then(
      () => "",
      (error) => (error instanceof Refused && error.code === "VERSION_STALE" ? t("overtaken") : explain(error)),
    );
    setProgress({ isRunning: false, failure });
    if (!failure) {
      go("stocktake", id, "differences");
    }
  }

  async function discard() {
    if (
      await confirm({ title: t("discard_question"), text: t("discard_text"), action: t("discard"), isDanger: true })
    ) {
      await call("DELETE", "/stocktakes/{stocktake_id}", { path: pathOf(stocktake) });
      await reload();
    }
  }

  async function undo() {
    const outcome = await askToUndo(String(action_id), t("undo_question"));
    if (outcome) {
      notify(outcome.refused > 0 ? t("undone_partly") : t("undone_all"), outcome.refused > 0 ? "bad" : "good");
      setUndos(undos + 1);
    }
  }

  const mayBook = may("book_stocktake");
  const started = t("started", { time: dateTime(stocktake.created_at) });
  const where = isChain() && locationName(stocktake.location);
  const tabs = parts.map((one) =>
    h("a", { href: href("stocktake", id, one), "aria-current": one === part ? "page" : undefined }, t(one)),
  );
  const names = shelves.data?.flatMap((shelf) => shelf.name ?? []);
  const finishLook = part === "count" ? "quiet" : "";
  return h(
    RecordPage,
    {
      back: [href("stocktake"), t("title")],
      title: titleOf(stocktake),
      marks: statusMark(stocktake),
      note: [stocktake.name && scopeOf(stocktake), where, started].filter(Boolean).join(" · "),
      actions: [
        mayBook &&
          status === "OPEN" &&
          stocktake.counts > 0 &&
          h(Action, { run: finish, class: finishLook }, t("book")),
        mayBook && status === "BOOKING" && !progress.isRunning && h(Action, { run: finish }, t("book_on")),
        action_id &&
          status === "BOOKED" &&
          may("undo_action") &&
          h(Action, { run: undo, class: "quiet" }, texts("goods")("undo")),
      ],
      menu: status === "OPEN" && may("discard_stocktake") && h(Action, { run: discard, class: "danger" }, t("discard")),
    },
    progress.failure && h(Notice, { kind: "bad" }, progress.failure),
    (status === "BOOKING" || (status === "OPEN" && progress.isRunning)) &&
      h(Notice, { kind: "warn" }, t(progress.isRunning ? "booking" : "booking_paused", { count: stocktake.booked })),
    status === "BOOKED" && drawResult(stocktake),
    status !== "OPEN" && hasUnsavedShelf(id) && h(Notice, { kind: "warn" }, t("came_too_late")),
    parts.length > 1 && h("nav", { class: "subviews", "aria-label": t("parts"), onClick: reload }, tabs),
    part === "count" && h(Counting, { stocktake, names, onEnd: reload }),
    part === "shelves" && shelfList(stocktake, shelves),
    part === "differences" && !progress.isRunning && h(Differences, { stocktake, undos }),
    part === "uncounted" && h(Uncounted, { stocktake, reload }),
  );
}

/** @param {Stocktake} stocktake */
function drawResult({ booked, changed, refused, ended_at, ended_by }) {
  const sentences = [
    t("booked", { count: booked }),
    changed > 0 ? t("differing", { count: changed }) : `${t("no_difference")}.`,
    refused > 0 && t("refused", { count: refused }),
  ];
  const signature = [dateTime(String(ended_at)), signedBy(ended_by)].filter(Boolean).join(" · ");
  return h(
    Finding,
    { kind: refused > 0 ? "warn" : "good" },
    sentences.filter(Boolean).join(" "),
    h("div", { class: "soft small" }, signature),
  );
}

/** A saved shelf, which can be corrected while its stocktake is open. @param {{ stocktake: Stocktake, shelfId: string, reload: () => Promise<void> }} props */
export function OneShelf({ stocktake, shelfId, reload }) {
  const path = { ...pathOf(stocktake), shelf_id: shelfId };
  const load = useLoad(() => call("GET", "/stocktakes/{stocktake_id}/shelves/{shelf_id}", { path }), []);
  const back = href("stocktake", path.stocktake_id, "shelves");
  async function onEnd() {
    location.replace(back);
    await reload();
  }
  return [
    h(Heading, { title: load.data ? shelfName(load.data) : t("shelf"), back: [back, titleOf(stocktake)] }),
    loaded(load, (shelf) => {
      if (stocktake.status === "OPEN") {
        return h(Counting, { stocktake, shelf, onEnd });
      }
      const items = table({
        label: t("shelf"),
        rows: shelf.items,
        columns: [
          { title: texts("goods")("product"), cell: (item) => nameCell(item, "stock") },
          { title: t("counted_at"), isWide: true, cell: (item) => dateTime(item.counted_at) },
          { title: t("quantity"), isNumber: true, cell: (item) => showUnits(item.quantity, item) },
        ],
      });
      return h("div", { class: "card record-table" }, items);
    }),
  ];
}
