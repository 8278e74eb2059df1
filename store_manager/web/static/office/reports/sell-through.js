// The report on what was received, what was sold and what is left.

import { compareValues } from "../../shared/sizes.js";
import { call } from "../../ui/api.js";
import { number, quantity } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { ALL } from "../scope.js";
import { keyFigures, percent } from "./figures.js";
import { groupLink } from "./groups.js";
import { cutNote, footnote, shareBar } from "./parts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ReportProps } from "./parts.js" */
/** @typedef {Schema<"SellThroughGroup">} Row */
/** @typedef {"opening" | "received" | "transferred" | "sold" | "returned" | "adjusted" | "left"} Units */

const t = texts("reports");

const MAX_ROWS = 100;

/** Return the orders of a grouping with their labels, the default first. @param {string} by */
export function sortsOf(by) {
  const byFigures = ["sold", "left", "received", "fastest", "slowest"].map((one) => [one, t(`sort_${one}`)]);
  return by === "size" ? [["name", t("sort_size")], ...byFigures] : [...byFigures, ["name", t("sort_name")]];
}

/** @param {Units} name */
const titleOf = (name) => (name === "sold" ? name : `units_${name}`);

/** @param {ReportProps} props */
export function SellThrough(props) {
  const { days, option: by, selection, sort } = props;
  const query = /** @type {{ by: "product" }} */ ({ ...days, ...selection, by, sort, limit: MAX_ROWS });
  const report = useLoad(() => call("GET", "/stocks/reports/sell-through", { query }), []);
  return loaded(report, ({ groups, totals, count }) => {
    if (count === 0) {
      return h(Empty, { title: t("no_goods"), text: t("empty_text") });
    }
    /** @param {Units} name */
    const column = (name, isWide = true, title = t(titleOf(name))) => ({
      title,
      isNumber: true,
      isWide,
      cell: (/** @type {Row} */ row) => quantity(row[name], row.unit),
    });
    /** @param {Units} name @param {string} [title] */
    const rareColumn = (name, title) => groups.some((row) => row[name]) && column(name, true, title);
    const isInSizeOrder = by === "size" && sort === "name";
    return [
      drawTotals(totals),
      table({
        label: t("report_sell-through"),
        rows: isInSizeOrder ? [...groups].sort(bySize) : groups,
        columns: [
          { title: t(by), cell: (row) => nameCell(props, row) },
          column("opening"),
          column("received", false),
          rareColumn("transferred", t(days.location === ALL ? "units_on_their_way" : "units_transferred")),
          column("sold", false),
          rareColumn("returned"),
          rareColumn("adjusted"),
          column("left", false),
          { title: t("percent_sold"), isNumber: true, cell: shareCell },
        ],
      }),
      count > groups.length && cutNote(groups.length),
      by === "tag" && footnote(t("tags_overlap")),
    ];
  });
}

/** @param {Row} one @param {Row} other */
const bySize = (one, other) =>
  one.name === null || other.name === null
    ? Number(!one.name) - Number(!other.name)
    : compareValues(one.name, other.name);

/** @param {ReportProps} props @param {Row} row */
const nameCell = (props, row) =>
  h(
    "div",
    { class: "named" },
    groupLink(props, row),
    h("span", { class: "soft small" }, row.sku ?? t("product_count", { count: row.products })),
  );

/** @param {Row} row */
const shareCell = (row) =>
  h("div", { class: "sold-share" }, h("strong", null, percent(row.percent)), shareBar(Number(row.percent), 100));

/** Pieces and kilograms can't be added up, so further units stand below the first one. @param {Schema<"SellThroughUnits">[]} totals */
function drawTotals([first, ...others]) {
  const figures = /** @type {const} */ (["opening", "received", "sold", "left"]).map((name) => ({
    name: titleOf(name),
    value: first[name],
    write: (/** @type {number} */ units) => (first.unit ? quantity(units, first.unit) : number(units)),
    note: others
      .filter((one) => one[name])
      .map((one) => `+ ${quantity(one[name], one.unit)}`)
      .join(" "),
  }));
  return keyFigures([...figures, { name: "percent_sold", value: first.percent, write: percent }]);
}
