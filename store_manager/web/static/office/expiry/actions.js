// What people do with goods that expire: reduce them, write them off, or say that none are left.

import { toDecimal, toUnits } from "../../shared/amounts.js";
import { callOnce } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { date, dayAndMonth, decimalInput, shopClock, timezoneOf } from "../../ui/formats.js";
import { Action, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { may, shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { nameOf } from "../goods/catalogue.js";
import { parseUnits, priceUnitOf, showPrice, showUnits, unitsField, unitsInput } from "../goods/units.js";
import { labelsUrl } from "../labels/links.js";
import { named } from "../scope.js";

/** @typedef {import("../../ui/api.js").Schema<"ExpiringLine">} Line */
/** @typedef {{ line: Line, onClose: () => void, onDone: () => unknown }} DialogProps */
/** @import { Values } from "../../ui/form.js" */

const t = texts("expiry");

const USUAL_PERCENTS = [25n, 50n, 75n];
const MAX_STICKERS = 500;

/** @param {Line} line */
const todayAt = ({ location }) => shopClock(Date.now(), timezoneOf(location)).slice(0, 10);

/** @param {Line} line */
export function markOf(line) {
  const today = todayAt(line);
  if (line.expires_on < today) {
    return h("span", { class: "mark bad" }, t("expired_on", { day: dayAndMonth(line.expires_on) }));
  }
  return line.expires_on === today
    ? h("span", { class: "mark warn" }, t("today"))
    : h("span", { class: "mark" }, dayAndMonth(line.expires_on));
}

/** Take the last units of a line's day out of the stock, or none. @param {Line} line @param {number} units */
function endDay({ product_id, location, expires_on }, units) {
  const body = {
    delta: 0 - units,
    reason: units ? /** @type {const} */ ("DAMAGED") : /** @type {const} */ ("CORRECTION"),
    note: t(units ? "note_written_off" : "note_none_left", { day: date(expires_on) }),
    expires_on,
  };
  return callOnce("POST", "/stocks/{product_id}/adjustments", {
    path: { product_id },
    query: { location: named(location) },
    body,
  });
}

/** @param {{ line: Line, onDone: () => unknown }} props */
export function Actions({ line, onDone }) {
  const [opened, open] = useState("");
  const name = nameOf(line);

  async function sayNoneLeft() {
    const title = t("none_left_question", { name, day: date(line.expires_on) });
    if (await confirm({ title, text: t("none_left_text"), action: t("none_left") })) {
      await endDay(line, 0).finally(onDone);
    }
  }

  /** @param {string} action */
  const labelOf = (action) => t("action_on", { action: t(action), name, day: date(line.expires_on) });
  /** @param {string} action */
  const button = (action) =>
    h(
      "button",
      { type: "button", class: "quiet", "aria-label": labelOf(action), onClick: () => open(action) },
      t(action),
    );
  const mayReduce = may("create_reduced_label") && !line.open_price && line.expires_on >= todayAt(line);
  return h(
    "div",
    { class: "expiry-actions" },
    mayReduce && button("reduce"),
    may("adjust_stock") && [
      button("write_off"),
      h(Action, { class: "bare", "aria-label": labelOf("none_left"), run: sayNoneLeft }, t("none_left")),
    ],
    opened && h(opened === "reduce" ? Reduction : WriteOff, { line, onClose: () => open(""), onDone }),
  );
}

/** @param {DialogProps} props */
function WriteOff({ line, onClose, onDone }) {
  const form = useForm({ units: unitsInput(line.quantity, line) });

  async function onSubmit() {
    const units = Number(parseUnits(form.values.units, line));
    await endDay(line, units);
    notify(t("written_off", { name: nameOf(line), quantity: showUnits(units, line) }));
    onClose();
    await onDone();
  }

  return h(
    Dialog,
    { title: t("write_off_title", { name: nameOf(line) }), onClose },
    h(
      Form,
      { form, submit: t("write_off"), onSubmit, onCancel: onClose },
      h(Field, {
        name: "units",
        ...unitsField(t("quantity"), line),
        hint: t("write_off_hint", { day: date(line.expires_on) }),
        required: true,
      }),
    ),
  );
}

/** @param {DialogProps} props */
function Reduction({ line, onClose }) {
  const places = shop()?.decimal_places ?? 2;
  const form = useForm({ price: "", units: unitsInput(line.quantity, line), stickers: "1" });
  const priceLess = (/** @type {bigint} */ percent) => (toUnits(line.price, places) * (100n - percent)) / 100n;

  /** @param {Values} values */
  async function onSubmit({ price, stickers }) {
    const { product_id, expires_on } = line;
    const quantity = Number(parseUnits(form.values.units, line));
    if (Number(price) >= Number(line.price)) {
      return form.fail("price", t("not_lower", { price: showPrice(line.price, line) }));
    }
    const body = { product_id, price, quantity, valid_until: expires_on, location: named(line.location) };
    const { code } = await callOnce("POST", "/reduced-labels", { body });
    location.assign(labelsUrl([{ product_id, code, price, copies: line.unit ? stickers : quantity }]));
  }

  return h(
    Dialog,
    { title: t("reduce_title", { name: nameOf(line) }), onClose },
    h(
      Form,
      { form, submit: t("make_labels"), onSubmit, onCancel: onClose },
      h(Field, {
        name: "price",
        kind: "money",
        label: line.unit ? t("price_per", { unit: priceUnitOf(line) }) : t("price"),
        hint: t("price_hint", { price: showPrice(line.price, line), day: date(line.expires_on) }),
        suggestions: [...new Set(USUAL_PERCENTS.map((percent) => decimalInput(toDecimal(priceLess(percent), places))))],
        required: true,
      }),
      h(Field, { name: "units", ...unitsField(t("quantity"), line), min: line.unit ? 0.001 : 1, required: true }),
      line.unit &&
        h(Field, { name: "stickers", kind: "whole", label: t("stickers"), min: 1, max: MAX_STICKERS, required: true }),
    ),
  );
}
