// Where each variant of a style lies in its grid. The sizes run along the columns, and all other options down the rows.

import { compare, compareValues, isSize } from "../../shared/sizes.js";

/** @typedef {{ options?: Record<string, unknown> | null }} Variant */

/** The server, too, ignores letter case. @param {string} text */
const keyOf = (text) => text.toLowerCase();

/** @param {string[]} texts */
const distinct = (texts) => [...new Map([...texts].reverse().map((text) => [keyOf(text), text])).values()];

/** Return a variant's value of an option, or "" if it lacks it. @param {Variant} variant @param {string} name */
const optionOf = ({ options }, name) =>
  String(Object.entries(options ?? {}).find(([own]) => keyOf(own) === keyOf(name))?.[1] ?? "");

/** Return the options, first the one that reads most like sizes, and of equals the longest. @param {Variant[]} variants */
function rankOptions(variants) {
  const options = distinct(variants.flatMap((variant) => Object.keys(variant.options ?? {}))).map((name) => {
    const values = distinct(variants.map((variant) => optionOf(variant, name))).sort(compareValues);
    return { name, values, hasSizes: Number(2 * values.filter(isSize).length >= values.length) };
  });
  return options.sort(
    (a, b) => b.hasSizes - a.hasSizes || b.values.length - a.values.length || compare(a.name, b.name),
  );
}

/**
 * Return the columns and rows of a style. A cell is null where the style lacks that combination.
 * @template {Variant} V
 * @param {V[]} variants
 */
export function layOut(variants) {
  const [across = { name: "", values: [""] }, ...others] = rankOptions(variants);
  const down = others.sort((a, b) => a.hasSizes - b.hasSizes || compare(a.name, b.name)).map((option) => option.name);
  /** @type {{ values: string[], cells: (V | null)[] }[]} */
  const rows = [];
  for (const variant of variants) {
    const values = down.map((name) => optionOf(variant, name));
    const column = across.values.map(keyOf).indexOf(keyOf(optionOf(variant, across.name)));
    // Options may not tell all variants apart. Such a twin gets a row of its own.
    let row = rows.find((one) => keyOf(one.values.join()) === keyOf(values.join()) && !one.cells[column]);
    if (!row) {
      row = { values, cells: across.values.map(() => null) };
      rows.push(row);
    }
    row.cells[column] = variant;
  }
  rows.sort((a, b) => a.values.map((value, place) => compareValues(value, b.values[place])).find(Boolean) ?? 0);
  return { across: across.name, down, columns: across.values, rows };
}

/**
 * Return the cell to which an arrow or Enter leads, past missing combinations. Enter goes on into the next row.
 * @template V
 * @param {{ cells: (V | null)[] }[]} rows @param {V} from @param {string} key @returns {V | undefined}
 */
export function nextCell(rows, from, key) {
  const { cells } = rows.find((row) => row.cells.includes(from)) ?? rows[0];
  const isVertical = key === "ArrowUp" || key === "ArrowDown";
  const way = isVertical ? rows.map((row) => row.cells[cells.indexOf(from)]) : rows.flatMap((row) => row.cells);
  const filled = /** @type {V[]} */ (way.filter(Boolean));
  return filled[filled.indexOf(from) + (key === "ArrowUp" || key === "ArrowLeft" ? -1 : 1)];
}
