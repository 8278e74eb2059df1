// What the form and the list of promotions show only for a kit: its parts, its figures and its warnings.

import { toDecimal } from "../../shared/amounts.js";
import { serverNow } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field } from "../../ui/form.js";
import { money, number, parseMoney, parseWhole } from "../../ui/formats.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { isChain, locationName, MAIN, openLocations, worksAt } from "../../ui/locations.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { shop } from "../../ui/session.js";
import { table } from "../../ui/table.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { Picker } from "../goods/picker.js";
import { icon } from "../icons.js";
import { factList } from "../record.js";
import { Finding, opener, Section } from "../section.js";
import { costOfParts, countPossible, problemOfKit, readAvailability } from "./kit-figures.js";
import { ALL_GOODS } from "./sorts.js";
import { productName, productNames, useProductNames } from "./words.js";

/** @import { Product } from "../goods/catalogue.js" */
/** @import { Promotion } from "./form.js" */
/** @import { Part } from "./sorts.js" */
/** @typedef {{ parts: Part[], onChange: (parts: Part[]) => void }} PartsProps The counts are as they are typed. */

const t = texts("promotions");

const MAX_PARTS = 10;
/** The page knows the server's time only to a few seconds. */
const CLOCK_SLACK_MS = 5000;

const places = () => shop()?.decimal_places ?? 2;

/** Return where a kit with these `locations` is sold. @param {string[]} locations */
const soldAt = (locations) =>
  locations.length > 0 ? locations : isChain() ? openLocations().map((one) => one.location) : [MAIN];

/** @param {PartsProps & { onAdd: () => void }} props */
export function KitParts({ parts, onChange, onAdd }) {
  /** @param {Part} part @param {number} index */
  function drawPart(part, index) {
    const name = productName(part.products[0]);
    const onClick = () => onChange(parts.filter((one) => one !== part));
    return h(
      "div",
      { key: part.products[0], class: "kit-part" },
      h(Field, { name: `count${index}`, label: name, kind: "whole", required: true, min: 1, max: 1000 }),
      h("button", { type: "button", class: "bare", "aria-label": t("take_out", { name }), onClick }, icon("close")),
    );
  }
  return h(
    "fieldset",
    { class: "kit-parts" },
    h("legend", null, t("kit_parts")),
    parts.map(drawPart),
    h("div", null, opener(t("kit_add"), onAdd)),
  );
}

/** @param {PartsProps & { onClose: () => void }} props */
export function KitPartsDialog({ parts, onChange, onClose }) {
  /** @param {Product} product */
  function onPick(product) {
    const { product_id } = product;
    const known = parts.find((part) => part.products[0] === product_id);
    if (product.unit || product.open_price) {
      throw new Mistake(t("kit_no_pieces", { name: nameOf(product) }));
    }
    if (!known && parts.length >= MAX_PARTS) {
      throw new Mistake(t("kit_full", { count: MAX_PARTS }));
    }
    productNames.set(product_id, nameOf(product));
    const part = { ...ALL_GOODS, products: [product_id], count: (Number(known?.count) || 0) + 1, isReduced: false };
    onChange(known ? parts.map((one) => (one === known ? part : one)) : [...parts, part]);
  }
  const chosen = parts.map(({ count, products }) =>
    h("li", null, t("part", { count, goods: productName(products[0]) })),
  );
  return h(
    Dialog,
    { title: t("kit_add"), onClose },
    h(
      "div",
      { class: "stack" },
      h(Picker, { onPick, takesPacks: true }),
      chosen.length > 0 && h("ul", { class: "kit-chosen", "aria-live": "polite" }, chosen),
      h("div", { class: "buttons" }, h("button", { type: "button", onClick: onClose }, t("done"))),
    ),
  );
}

/** The card that follows the form. @param {{ parts: Part[], price: string | undefined, locations: string[] }} props The counts and the price are as they are typed. */
export function KitFigures({ parts: typedParts, price: typedPrice, locations }) {
  const parts = typedParts.map((part) => ({ ...part, count: parseWhole(String(part.count)) || 1 }));
  const ids = parts.map((part) => part.products[0]);
  const shown = soldAt(locations).filter(worksAt);
  /** @param {string} location */
  const read = async (location) => ({ location, found: await readAvailability(ids, isChain() ? location : undefined) });
  const load = useLoad(() => Promise.all(shown.map(read)), [ids.join(), shown.join()]);
  if (parts.length === 0 || shown.length === 0) {
    return null;
  }

  /** @typedef {Awaited<ReturnType<typeof read>>} Place */
  /** @param {Place} place */
  function costAt({ location, found }) {
    const cost = costOfParts(parts, found, location, places());
    return cost === null ? "–" : money(toDecimal(cost, places()));
  }
  /** @param {Place} place */
  function possibleAt({ found }) {
    const count = countPossible(parts, found);
    return count === null ? t("kit_no_limit") : number(count);
  }
  /** @param {Place[]} rows */
  function draw(rows) {
    if (rows.length === 0) {
      return null;
    }
    const [first] = rows;
    const problem = problemOfKit({ parts, price: parseMoney(typedPrice ?? "") }, first.found, shown, places());
    const names = first.found.retired.map(productName).join(", ");
    const columns = [
      { title: t("kit_location"), cell: (/** @type {Place} */ place) => locationName(place.location) },
      { title: t("kit_cost"), cell: costAt, isNumber: true },
      { title: t("kit_possible"), cell: possibleAt, isNumber: true },
    ];
    return [
      rows.length > 1
        ? table({ label: t("kit_figures"), rows, columns })
        : factList([
            [t("kit_cost"), costAt(first)],
            [t("kit_possible"), possibleAt(first)],
          ]),
      problem && h(Finding, { kind: "warn" }, t(`kit_${problem}_text`, { names })),
    ];
  }
  return h(Section, { title: t("kit_figures"), class: "kit-figures" }, loaded(load, draw));
}

/** Tell whether a promotion's time is over. A kit also ends while one of its parts is archived. @param {Promotion} promotion */
export const isOver = ({ status, ends_at }) =>
  status === "ENDED" && ends_at !== null && Date.parse(ends_at) <= serverNow() + CLOCK_SLACK_MS;

/** Says which product a scan finds in place of a kit. @param {{ productId: string }} props */
export function HiddenKit({ productId }) {
  useProductNames([productId]);
  return h(Notice, { kind: "warn" }, t("kit_hidden_text", { name: productName(productId) }));
}

/** Return a function that gives the mark of a kit which the tills no longer sell at its price. @param {Promotion[]} promotions */
export function useKitWarnings(promotions) {
  const kits = promotions.filter((one) => one.barcode && !isOver(one));
  const ids = kits.flatMap(({ parts }) => parts.flatMap((part) => part.products));
  const own = isChain() ? soldAt([]).find(worksAt) : undefined;
  const { data: found } = useLoad(() => readAvailability(ids, own), [ids.join()]);
  /** @param {Promotion} promotion */
  return (promotion) => {
    if (!found || !kits.includes(promotion)) {
      return null;
    }
    const problem = promotion.hidden_by
      ? "hidden"
      : problemOfKit(promotion, found, soldAt(promotion.locations), places());
    return problem ? h("span", { class: "mark warn" }, t(`kit_${problem}`)) : null;
  };
}
