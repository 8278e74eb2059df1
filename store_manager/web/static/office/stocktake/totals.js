// What a booking would change in all. The lists come in pages, so a large stocktake takes a while to add up.

import { money } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { h, useLayoutEffect, useRef } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { sumOf } from "../consignments/lines.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @typedef {{ value?: string | null }} Valued */

const t = texts("stocktake");

/**
 * Read a whole list while it is shown, and then draw what it adds up to.
 * @template Row
 * @param {(cursor?: string) => Promise<{ rows: Row[], next?: string | null }>} read
 * @param {(rows: Row[]) => ComponentChildren} draw
 */
export const showTotal = (read, draw) => h(Total, { read, draw });

/** @param {{ read: (cursor?: string) => Promise<{ rows: any[], next?: string | null }>, draw: (rows: any[]) => ComponentChildren }} props */
function Total({ read, draw }) {
  const isLeft = useRef(false);
  useLayoutEffect(() => () => void Object.assign(isLeft, { current: true }), []);
  const { data, error } = useLoad(async () => {
    let page = await read();
    const rows = page.rows;
    while (page.next && !isLeft.current) {
      page = await read(page.next);
      rows.push(...page.rows);
    }
    return rows;
  }, []);
  return h("span", null, data ? draw(data) : t(error ? "no_total" : "adding_up"));
}

/** @param {Valued[]} rows */
const showSum = (rows) => money(sumOf(rows.flatMap(({ value }) => value ?? [])) ?? "0");

/** @param {Valued[]} rows */
function describeUnvalued(rows) {
  const count = rows.filter(({ value }) => !value).length;
  return count > 0 && t("unvalued", { count });
}

/** @param {Schema<"StocktakeDifference">[]} rows */
export function describeDifferences(rows) {
  const differing = rows.filter((row) => row.to !== null && row.to !== row.from);
  const doubtful = rows.filter((row) => row.doubts.length > 0 || row.problem);
  const showsValues = may("report_margins") && differing.length > 0;
  const values = {
    missing: showSum(differing.filter((row) => Number(row.to) < Number(row.from))),
    found: showSum(differing.filter((row) => Number(row.to) > Number(row.from))),
    total: showSum(differing),
  };
  const sentences = [
    differing.length > 0 ? t("will_differ", { count: differing.length }) : `${t("no_difference")}.`,
    showsValues && t("total_value", values),
    showsValues && describeUnvalued(differing),
    doubtful.length > 0 && t("doubtful", { count: doubtful.length }),
  ];
  return sentences.filter(Boolean).join(" ");
}

/** @param {Valued[]} stocks */
export const describeZeroed = (stocks) =>
  [t("zeroed_value", { total: showSum(stocks) }), describeUnvalued(stocks)].filter(Boolean).join(" ");
