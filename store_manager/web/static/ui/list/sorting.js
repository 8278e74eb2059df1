// The order of a list. It is written as a name, with a minus for descending: `price`, `-price`.

import { language } from "../texts.js";

/** @template Row @typedef {(row: Row) => string | number | null | undefined} SortValue */

const { compare } = new Intl.Collator(language, { numeric: true });

/** @param {string} sort */
export const readSort = (sort) => ({ name: sort.replace(/^-/, ""), isDescending: sort.startsWith("-") });

/** Return the field `sort` of a list. The default may be "", for the order in which the rows come. @param {string} byDefault @param {string[]} names */
export const sortField = (byDefault, names) => [byDefault, ...names.flatMap((name) => [name, `-${name}`])];

/**
 * Rows without a value come last in both directions, and equal rows keep their order.
 * @template Row
 * @param {Row[]} rows @param {SortValue<Row>} sortValue @param {boolean} isDescending
 */
export function sortRows(rows, sortValue, isDescending) {
  const valued = rows.map((row) => ({ row, value: sortValue(row) ?? null }));
  valued.sort(({ value: one }, { value: other }) => {
    if (one === null || other === null) {
      return Number(one === null) - Number(other === null);
    }
    const order = typeof one === "number" ? one - Number(other) : compare(one, String(other));
    return isDescending ? -order : order;
  });
  return valued.map(({ row }) => row);
}
