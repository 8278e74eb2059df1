// Draws tiles in equal rows and columns. Only the rows near the screen exist, so their number does not matter.

import { h, useLayoutEffect, useMemo, useRef, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { tilePrice } from "../product-text.js";
import { usePhoto } from "./photos.js";
import { hueOf } from "./tiles.js";

/**
 * @import {Tile} from "./tiles.js"
 * @typedef {object} Marks
 * @property {number} [count] How many are in the basket.
 * @property {boolean} [isPressed]
 * @property {boolean} [isFavourite]
 */

const t = texts("grid");

const SPARE_ROWS = 2;

/**
 * @param {{tiles: Tile[], hues: Map<string, number>, isOnline: boolean, marksOf: (tile: Tile) => Marks,
 *   onChoose: (tile: Tile) => void}} props
 */
export function TileGrid({ tiles, hues, isOnline, marksOf, onChoose }) {
  const list = useRef(/** @type {HTMLUListElement | null} */ (null));
  const [{ columns, pitch, firstRow, rows }, setWindow] = useState({ columns: 1, pitch: 0, firstRow: 0, rows: 0 });
  // Tiles that have not changed are not drawn again, so they need a handler that stays the same.
  const latest = useRef(onChoose);
  latest.current = onChoose;

  function measure() {
    const scroller = list.current?.parentElement;
    if (list.current && scroller?.clientHeight) {
      const style = getComputedStyle(list.current);
      const height = Number.parseFloat(style.gridAutoRows) + Number.parseFloat(style.rowGap);
      const next = {
        columns: style.gridTemplateColumns.split(" ").length,
        pitch: height,
        firstRow: Math.max(0, Math.floor(scroller.scrollTop / height) - SPARE_ROWS),
        rows: Math.ceil(scroller.clientHeight / height) + 1 + 2 * SPARE_ROWS,
      };
      setWindow((before) => (JSON.stringify(before) === JSON.stringify(next) ? before : next));
    }
  }
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(/** @type {HTMLElement} */ (list.current?.parentElement));
    measure();
    return () => observer.disconnect();
  }, []);

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
    const items = [...(list.current?.children ?? [])];
    if (step) {
      event.preventDefault();
      const from = items.findIndex((item) => item.contains(document.activeElement));
      items[from + step]?.querySelector("button")?.focus();
    }
  }

  const style = { height: `${Math.ceil(tiles.length / columns) * pitch}px`, paddingTop: `${firstRow * pitch}px` };
  const drawn = tiles.slice(firstRow * columns, (firstRow + rows) * columns).map((tile) => {
    const { count, isPressed, isFavourite } = marksOf(tile);
    const hue = hues.get(tile.products[0]?.category ?? "") ?? hueOf(tile.name);
    const price = tile.products.length > 0 ? tilePrice(tile) : "";
    return h(KeptTile, { key: tile.key, tile, price, hue, isOnline, count, isPressed, isFavourite, onChoose: latest });
  });
  return h("div", { class: "tiles", onScroll: measure }, h("ul", { ref: list, style, onKeyDown }, drawn));
}

/** @typedef {Marks & {tile: Tile, price: string, hue: number, isOnline: boolean, onChoose: {current: (tile: Tile) => void}}} TileProps */

/** @param {TileProps} props */
const KeptTile = (props) => useMemo(() => h(TileButton, props), Object.values(props));

/** @param {string} name */
const initialsOf = (name) => (name.match(/[\p{L}\p{N}]\p{M}*/gu) ?? []).slice(0, 2).join("");

/** @param {TileProps} props */
function TileButton({ tile, price, hue, isOnline, count, isPressed, isFavourite, onChoose }) {
  const { name, products } = tile;
  const photo = usePhoto(
    products.find((product) => product.photo_id),
    isOnline,
  );
  if (products.length === 0) {
    return h("li", { class: "gap", "aria-hidden": "true" });
  }
  return h(
    "li",
    null,
    h(
      "button",
      {
        type: "button",
        class: count ? "tile in-basket" : "tile",
        style: { "--hue": hue },
        title: name,
        "aria-pressed": isPressed,
        onClick: () => onChoose.current(tile),
      },
      h(
        "span",
        { class: "picture", "aria-hidden": "true", "data-initials": initialsOf(name) },
        photo && h("img", { src: photo, alt: "", draggable: false }),
      ),
      h("span", { class: "name" }, name),
      h("span", { class: price.length > 12 ? "number long" : "number" }, price),
      count ? h("span", { class: "badge" }, count, h("span", { class: "unseen" }, ` ${t("in_basket")}`)) : null,
      isFavourite && h("span", { class: "badge", "aria-hidden": "true" }, "★"),
    ),
  );
}
