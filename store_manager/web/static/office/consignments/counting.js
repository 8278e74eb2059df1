// Counts the goods of one step against its document: an arrival, its correction, a recall, or a return to the supplier.

import { beep } from "../../shared/beep.js";
import { linesOfStyle } from "../../shared/families.js";
import { Refused } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { decimalInput, parseMoney } from "../../ui/formats.js";
import { Action, Notice, notify } from "../../ui/notice.js";
import { h, useLayoutEffect, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { useExpiryDates } from "../expiry/dates.js";
import { nameCell, nameOf } from "../goods/catalogue.js";
import { focusPicker, Picker } from "../goods/picker.js";
import { StyleList, useFamilies, useStyles } from "../goods/styles.js";
import { discardList, isMeant, useTally } from "../goods/tally-view.js";
import { costLabel, parseCost, parseUnits, showUnits, unitsInput } from "../goods/units.js";
import { askIfCounted } from "./counted.js";
import { numberInput, withUnit } from "./draft.js";
import { itemOf } from "./lines.js";
import { idOf } from "./list.js";
import { input, isOvertaken, nameProducts, overtakenNotice, requireOpen } from "./parts.js";

/** @import { Consignment, Item } from "./lines.js" */
/** @import { Area } from "./parts.js" */
/** @typedef {{ product_id: string, quantity?: number, unit_cost?: string, free?: number, damaged?: number, already_counted?: number, expires_on?: string }} Counted */
/** @typedef {{ body: { items: Counted[], note?: string, freight?: string, allow_more?: boolean, replace?: boolean }, version: number, summary: string[] }} Request */
/**
 * @template {Consignment} C
 * @typedef {object} Props
 * @property {Area} area
 * @property {"receive" | "recall" | "return" | "correct"} step It begins the names of its texts.
 * @property {C} consignment
 * @property {string} place The location whose stock changes.
 * @property {(line: C["items"][number]) => number} limitOf How many units the step can take.
 * @property {(request: Request & { key: string }) => Promise<unknown>} send
 * @property {() => Promise<void>} reload
 */

const t = texts("consignments");
const goods = texts("goods");

/** @template {Consignment} C @param {Props<C>} props */
export function useCounting({ area, step, consignment, place, limitOf, send, reload }) {
  const id = idOf(consignment);
  const tally = useTally(`${step}.${id}`);
  const styles = useStyles();
  const withFamily = useFamilies(consignment.items);
  const [scanned, setScanned] = useState(/** @type {string[]} */ ([]));
  const [isScanning, setScanning] = useState(false);
  const [isBooking, setBooking] = useState(false);
  const [wasOvertaken, setOvertaken] = useState(false);
  const [allowsMore, setAllowsMore] = useState(false);
  // Scanned goods that the order lacks. Later scans must not hide them.
  const [strangers, setStrangers] = useState(/** @type {{ product: Item, units: number | null }[]} */ ([]));
  const forget = (/** @type {Item} */ { product_id }) =>
    setStrangers((all) => all.filter((one) => one.product.product_id !== product_id));
  const [asksApart, setAsksApart] = useState(false);
  useLayoutEffect(focusPicker, []);
  const { lines, reference, extras, pending } = tally.draft;
  const disabled = Boolean(pending);
  const isPurchaseArrival = area === "purchases" && step === "receive";
  const setsCosts = isPurchaseArrival && may("change_purchase_order") && may("report_margins");
  const dates = useExpiryDates(tally, isPurchaseArrival);

  const typedById = new Map(lines.map((line) => [line.product.product_id, line.typed]));
  const known = consignment.items.map((line) => ({
    product: withFamily(itemOf(line)),
    limit: limitOf(line),
    ordered: "unit_cost" in line ? decimalInput(line.unit_cost) : "",
    packSize: "pack_size" in line ? Number(line.pack_size) : 0,
    isExtra: false,
  }));
  const unordered = lines
    .filter((line) => isPurchaseArrival && !known.some((one) => one.product.product_id === line.product.product_id))
    .map((line) => ({
      product: /** @type {Item} */ (line.product),
      limit: 0,
      ordered: "",
      packSize: 0,
      isExtra: true,
    }));
  /** @type {("damaged" | "free")[]} What is counted apart from the quantity. */
  const kinds = !isPurchaseArrival ? [] : may("change_purchase_order") ? ["damaged", "free"] : ["damaged"];
  const rows = [...known, ...unordered].map((row) => {
    const { product } = row;
    const typed = typedById.get(product.product_id) ?? "";
    const cost = (setsCosts ? extras[product.product_id] : null) ?? row.ordered;
    const apart = kinds.map((kind) => {
      const name = `${kind}.${product.product_id}`;
      return { kind, name, units: parseUnits(extras[name]?.trim() || "0", product) };
    });
    return { ...row, typed, units: parseUnits(typed.trim() || "0", product), cost, apart };
  });
  const hasApart = (/** @type {Row} */ row) => row.apart.some((one) => one.units !== 0);
  const showsApart = asksApart || rows.some(hasApart);
  const mayReplace = step === "return" && !consignment.steps.some((one) => one.action === "CLOSING");
  /** @typedef {(typeof rows)[number]} Row */
  const excess = rows.filter((row) => !row.isExtra && Number(row.units) > row.limit);

  /** @param {Item} product @param {number | null} units */
  function onPick(product, units) {
    const row = rows.find((one) => one.product.product_id === product.product_id);
    forget(product);
    if (!row && isPurchaseArrival && !tally.draft.pending) {
      beep("ask");
      return setStrangers((all) => [...all, { product, units }]);
    }
    if (!row || tally.draft.pending) {
      throw new Mistake(row ? goods("locked") : texts(area)("not_on_it", { name: nameOf(product) }));
    }
    tally.add(row.product, units);
    setScanned((before) => [product.product_id, ...before.filter((one) => one !== product.product_id)]);
    if (units === null || Number(parseUnits(tally.draft.lines[0].typed, product)) > row.limit) {
      beep("ask");
    }
  }

  /** @param {string} family */
  function chooseStyle(family) {
    if (linesOfStyle({ family }, rows).length === 0) {
      throw new Mistake(texts(area)("not_on_it", { name: family }));
    }
    styles.choose(family);
  }

  /** @param {{ product: Item, units: number | null }} picked */
  function receiveToo({ product, units }) {
    tally.add({ options: null, ...product }, units);
    setScanned((before) => [product.product_id, ...before]);
    forget(product);
    focusPicker();
  }

  /** Return the item of a counted row. Throws if it can't be booked. @param {Row} row @returns {Counted} */
  function toItem({ product, units, limit, cost, ordered, isExtra, apart }) {
    const { product_id, name } = product;
    if (units === null || apart.some((one) => one.units === null)) {
      throw new Mistake(goods("needs_quantity", { name }));
    }
    if (units > limit && !isExtra && !(isPurchaseArrival && allowsMore)) {
      throw new Mistake(
        t(isPurchaseArrival ? "needs_consent" : "at_most", { name, quantity: showUnits(limit, product) }),
      );
    }
    const unit_cost = parseCost(cost);
    if ((cost !== ordered || (isExtra && setsCosts && units > 0)) && unit_cost === null) {
      throw new Mistake(goods("needs_cost", { name }));
    }
    const more = Object.fromEntries(apart.filter((one) => one.units).map((one) => [one.kind, one.units]));
    return {
      product_id,
      quantity: units || undefined,
      ...more,
      expires_on: dates.dayOf(product),
      ...(unit_cost && unit_cost !== parseCost(ordered) && { unit_cost }),
    };
  }

  /** Return what to send, or null if the person has doubts. @returns {Promise<Request | null>} */
  async function prepare() {
    requireOpen(place);
    dates.requireComplete();
    const counted = rows.filter((row) => row.units !== 0 || hasApart(row));
    const items = counted.map(toItem);
    const freight = setsCosts && extras.freight?.trim() ? parseMoney(extras.freight) : undefined;
    if (items.length === 0 || freight === null || Number(freight) < 0) {
      throw new Mistake(t(items.length ? "needs_freight" : "nothing_counted"));
    }
    for (const { units, product } of [...excess, ...counted.filter((row) => row.isExtra)]) {
      if (!(await isMeant(Number(units), product))) {
        return null;
      }
    }
    if (JSON.stringify(tally.draft.lines) !== JSON.stringify(lines)) {
      throw new Mistake(goods("list_changed"));
    }
    const summary = excess.map(({ product, units, limit }) =>
      t("item_short", {
        name: product.name,
        quantity: showUnits(Number(units), product),
        of: showUnits(limit, product),
      }),
    );
    const allow_more = excess.length > 0 || counted.some((row) => row.isExtra) || undefined;
    const replace = (mayReplace && Boolean(extras.replace)) || undefined;
    const body = { items, note: reference.trim() || undefined, freight, allow_more, replace };
    return { body, version: Number(consignment.version), summary };
  }

  /** @param {Request} [answered] The request again, with the answers that the server has asked for. */
  async function book(answered) {
    const request = answered ?? pending?.request ?? (await prepare());
    if (!request) {
      return;
    }
    setOvertaken(false);
    setBooking(true);
    try {
      await tally.bookAtOnce(request, (stored, key) => send({ ...stored, key }));
    } catch (error) {
      setBooking(false);
      if (error instanceof Refused && error.problem.surpluses) {
        const items = await askIfCounted(error.problem.surpluses, request.body.items, rows);
        if (items) {
          await book({ ...request, body: { ...request.body, items } });
        }
        return;
      }
      if (!isOvertaken(error)) {
        throw nameProducts(error, consignment);
      }
      await reload();
      setAllowsMore(false);
      setOvertaken(true);
      return;
    }
    notify(t(`${step}_done`));
    location.replace(href(area, id));
  }

  function fill() {
    for (const { product, limit } of rows.filter((row) => row.units === 0 && row.limit > 0)) {
      tally.type(product, unitsInput(limit, product));
    }
  }

  /** @param {string} name @returns {(value: string) => void} */
  const setExtra = (name) => (value) => tally.typeExtra(name, value);

  /** @param {Row} row */
  function drawRow({ product, typed, units, limit, cost, packSize, isExtra, apart }) {
    const left = limit - Number(units);
    const quantity = showUnits(Math.abs(left), product);
    const [colour, text] = left < 0 ? ["bad", "too_many"] : left > 0 ? ["warn", "left"] : ["good", "complete"];
    return h(
      "li",
      { key: product.product_id },
      h(
        "div",
        null,
        nameCell(product),
        h(
          "div",
          { class: "marks small" },
          isExtra
            ? h("span", { class: "mark warn" }, t("not_ordered"))
            : t(`${step}_limit`, { quantity: showUnits(limit, product) }),
          packSize > 1 && h("span", { class: "soft" }, t("in_packs", { size: showUnits(packSize, product) })),
          !disabled &&
            !isExtra &&
            Boolean(units) &&
            (step === "receive" || left < 0) &&
            h("span", { class: `mark ${colour}` }, t(text, { quantity })),
        ),
      ),
      h(
        "div",
        { class: "line-fields" },
        numberInput(withUnit(t("quantity"), product), product, typed, (text) => tally.type(product, text), {
          disabled,
          "aria-invalid": units === null,
        }),
        showsApart &&
          apart.map((one) =>
            numberInput(withUnit(t(one.kind), product), product, extras[one.name] ?? "", setExtra(one.name), {
              disabled,
              "aria-invalid": one.units === null,
            }),
          ),
        dates.isShown && h("label", { class: "field" }, dates.title, dates.input(product)),
        setsCosts &&
          numberInput(costLabel(product), product, cost, setExtra(product.product_id), {
            disabled,
            "aria-invalid": parseCost(cost) === null,
          }),
      ),
    );
  }

  /** The latest scan comes first, and what needs nothing comes last. @param {Row} row */
  const rankOf = ({ product, limit }) =>
    scanned.includes(product.product_id) ? scanned.indexOf(product.product_id) : rows.length + Number(limit === 0);

  /** @param {Row[]} variants */
  function sumOf(variants) {
    const limit = variants.reduce((total, row) => total + row.limit, 0);
    const look = variants.some((row) => excess.includes(row)) ? "mark bad" : "soft small";
    return (
      variants.length > 0 &&
      h("span", { class: look }, t("of_limit", { quantity: showUnits(limit, variants[0].product) }))
    );
  }

  const rowById = new Map(rows.map((row) => [row.product.product_id, row]));
  const list = h(StyleList, {
    styles,
    lines: [...rows].sort((a, b) => rankOf(a) - rankOf(b)),
    typedOf: (row) => row.typed,
    onType: (product, typed) => tally.type(product, typed),
    onRemove: (product) => tally.remove(product),
    drawLines: (some) => h("ul", { class: "goods-lines" }, some.map(drawRow)),
    noteOf: (product) => t("of_limit", { quantity: showUnits(rowById.get(product.product_id)?.limit ?? 0, product) }),
    sumOf,
    showsLines: showsApart || dates.isShown,
    keepsEmpty: true,
    isFixed: true,
    disabled,
  });
  const consent = h("input", {
    type: "checkbox",
    checked: allowsMore,
    onChange: (event) => setAllowsMore(event.currentTarget.checked),
  });
  const replacement = h("input", {
    type: "checkbox",
    disabled,
    checked: Boolean(extras.replace),
    onChange: (event) => tally.typeExtra("replace", event.currentTarget.checked ? "yes" : ""),
  });
  return [
    h("p", { class: "soft" }, t(`${step}_explanation`)),
    h(Picker, { onPick, onBusy: setScanning, styles: { ...styles, choose: chooseStyle } }),
    strangers.map((stranger) =>
      h(
        Notice,
        { key: stranger.product.product_id, kind: "warn" },
        h("p", null, texts(area)("not_on_it", { name: nameOf(stranger.product) })),
        may("change_purchase_order")
          ? h("button", { type: "button", onClick: () => receiveToo(stranger) }, t("receive_too"))
          : h("p", null, t("needs_manager")),
        h("button", { type: "button", class: "bare", onClick: () => forget(stranger.product) }, goods("dismiss")),
      ),
    ),
    showsApart && h("p", { class: "soft" }, t("damaged_hint")),
    list,
    dates.choice,
    h(
      "div",
      { class: "buttons" },
      h("button", { type: "button", class: "quiet", disabled, onClick: fill }, t("fill")),
      isPurchaseArrival &&
        !showsApart &&
        h("button", { type: "button", class: "quiet", disabled, onClick: () => setAsksApart(true) }, t("show_damaged")),
      lines.length > 0 &&
        h("button", { type: "button", class: "quiet", disabled, onClick: () => discardList(tally) }, goods("discard")),
    ),
    h(
      "div",
      { class: "columns" },
      input(t(step === "receive" ? "delivery_note" : "reason"), reference, (text) => tally.edit({ reference: text }), {
        disabled,
        maxLength: 500,
      }),
      setsCosts && input(t("freight"), extras.freight ?? "", setExtra("freight"), { disabled, inputMode: "decimal" }),
    ),
    isPurchaseArrival && excess.length > 0 && !disabled && h("label", { class: "check" }, consent, t("allow_more")),
    mayReplace && h("label", { class: "check" }, replacement, t("replace")),
    wasOvertaken && overtakenNotice(area, consignment),
    pending && !isBooking && h(Notice, { kind: "warn" }, goods("pending", { button: t(`${step}_book`) })),
    h("div", { class: "buttons" }, h(Action, { run: () => book(), disabled: isScanning }, t(`${step}_book`))),
  ];
}
