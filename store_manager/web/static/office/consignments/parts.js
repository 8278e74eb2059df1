// What the pages of a transfer and of a purchase order share.

import { Refused } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { date, dateTime, money, number, today } from "../../ui/formats.js";
import { allLocations, locationName } from "../../ui/locations.js";
import { Notice } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { signedBy } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { showUnits } from "../goods/units.js";
import { DialogButton, factList } from "../record.js";
import { Entry, entryList, Section } from "../section.js";
import { itemOf, stageOf } from "./lines.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Consignment, Named } from "./lines.js" */
/** @typedef {"transfers" | "purchases"} Area The first part of the routes, and the area of texts. */

const t = texts("consignments");
const records = texts("records");

/** A step with more items shows them on request. */
const MAX_SHOWN_ITEMS = 3;

/** @type {Record<string, string | undefined>} */
const COLOURS = { sent: "warn", partly: "warn", arrived: "good", short: "bad" };

/** @param {Area} area @param {Consignment} consignment */
export function stageMark(area, consignment) {
  const { status, expected_on } = consignment;
  const stage = stageOf(consignment);
  return h(
    "span",
    { class: "marks" },
    h("span", { class: `mark ${COLOURS[stage] ?? ""}` }, texts(area)(`stage_${stage}`)),
    status === "SENT" && expected_on && expected_on < today() && h("span", { class: "mark bad" }, t("late")),
  );
}

/** The card with the facts of a document. `own` are labels with their values. @param {Consignment} consignment @param {[string, ComponentChildren][]} own @param {ComponentChildren} [more] */
export const details = ({ note }, own, more) =>
  h(Section, { title: records("details") }, factList([...own, [t("note"), note]]), more);

/** Return the figures that all documents have: how many products, and when they are expected. @param {Consignment} consignment */
export const figuresOf = ({ items, status, expected_on }) => [
  { label: t("lines"), value: number(items.length) },
  status !== "CLOSED" && { label: t("expected_on"), value: expected_on && date(expected_on) },
];

/** Throw if goods can't leave or reach one of these locations. @param {...string} codes */
export function requireOpen(...codes) {
  const closed = allLocations().find((one) => one.closed && codes.includes(one.location));
  if (closed) {
    throw new Mistake(t("location_closed", { name: locationName(closed.location) }));
  }
}

/** Tell whether a step was refused because somebody else came first. @param {unknown} error */
export const isOvertaken = (error) =>
  error instanceof Refused && ["VERSION_STALE", "CONSIGNMENT_STATE_CONFLICT"].includes(error.code);

/** Name the products of a refusal that is about quantities; return any other error as it is. @param {unknown} error @param {{ items: Named[] }} consignment */
export function nameProducts(error, consignment) {
  if (!(error instanceof Refused && ["STOCK_SHORT", "TOO_MANY_UNITS"].includes(error.code))) {
    return error;
  }
  const sentences = (error.problem.lines ?? []).flatMap(({ product_id, available }) => {
    const line = consignment.items.find((one) => one.product_id === product_id);
    const values = line && { name: line.name, quantity: showUnits(Math.max(Number(available), 0), itemOf(line)) };
    return values ? [t(error.code === "STOCK_SHORT" ? "stock_short" : "at_most", values)] : [];
  });
  return sentences.length ? new Mistake([t("nothing_booked"), ...sentences].join(" ")) : error;
}

/**
 * Return the function that makes a step and reads the document again, and the notice about a colleague who came first.
 * @param {Area} area @param {Consignment} consignment @param {() => Promise<void>} reload
 */
export function useSteps(area, consignment, reload) {
  const [wasOvertaken, setOvertaken] = useState(false);
  /** Tell whether the step was made. @param {() => Promise<unknown>} step */
  async function make(step) {
    setOvertaken(false);
    try {
      await step();
      await reload();
      return true;
    } catch (error) {
      if (!isOvertaken(error)) {
        throw nameProducts(error, consignment);
      }
      await reload();
      setOvertaken(true);
      return false;
    }
  }
  return { make, notice: wasOvertaken && overtakenNotice(area, consignment) };
}

/** @param {Area} area @param {Consignment} consignment As it is now. */
export function overtakenNotice(area, consignment) {
  const last = consignment.steps.at(-1);
  return h(
    Notice,
    { kind: "bad" },
    h("p", null, t("overtaken")),
    last && h("p", null, h("strong", null, texts(area)(`step_${last.action}`)), ` · ${signatureOf(last)}`),
    last && itemsOf(last, consignment),
  );
}

/** @param {Pick<Consignment["steps"][number], "made_at" | "made_by">} step */
const signatureOf = ({ made_at, made_by }) => [dateTime(String(made_at)), signedBy(made_by)].filter(Boolean).join(", ");

/** @param {Consignment["steps"][number]} step @param {Consignment} consignment */
function itemsOf(step, consignment) {
  const products = new Map(consignment.items.map((line) => [line.product_id, itemOf(line)]));
  const shown = step.items.flatMap(({ product_id, quantity, requested, ...item }) => {
    const product = products.get(product_id);
    if (!product) {
      return [];
    }
    const values = { name: product.name, quantity: showUnits(Number(quantity), product) };
    const isShort = Number(requested) > Number(quantity);
    const apart = Object.entries("free" in item ? { free: item.free, damaged: item.damaged } : {})
      .filter(([, units]) => units)
      .map(([kind, units]) => t(`with_${kind}`, { quantity: showUnits(Number(units), product) }));
    const text = t(isShort ? "item_short" : "item", { ...values, of: showUnits(Number(requested), product) });
    return h("div", null, [text, ...apart].join(", "));
  });
  return shown.length > MAX_SHOWN_ITEMS
    ? h("details", null, h("summary", null, t("products", { count: shown.length })), shown)
    : shown;
}

/**
 * What was done, newest first. `more` adds to the step with an index.
 * @param {Area} area @param {Consignment} consignment @param {(index: number) => ComponentChildren} [more]
 */
export function history(area, consignment, more) {
  const id = "transfer_id" in consignment ? consignment.transfer_id : consignment.purchase_order_id;
  const entries = consignment.steps.map((step, index) =>
    h(Entry, {
      name: texts(area)(`step_${step.action}`),
      note: [
        h("div", null, [signatureOf(step), step.note].filter(Boolean).join(" · ")),
        itemsOf(step, consignment),
        "freight" in step && step.freight && h("div", null, t("with_freight", { amount: money(step.freight) })),
        step.action === "ARRIVAL" &&
          may("draw_barcode") &&
          step.items.some((item) => item.quantity) &&
          h("p", null, linkButton(`${href("labels")}?${area}=${id}&step=${step.step}`, t("print_labels"))),
        more?.(index),
      ],
    }),
  );
  const note = signatureOf({ made_at: consignment.created_at, made_by: consignment.created_by });
  return h(
    Section,
    { title: t("history"), class: "timeline" },
    entryList([...entries.reverse(), h(Entry, { name: t("created"), note })]),
  );
}

/**
 * Ask before a document is closed. `children` say what that does.
 * @param {{ title: string, action: string, close: (note: string | null) => Promise<unknown>, onClose: () => void, children?: ComponentChildren }} props
 */
export function ClosingDialog({ title, action, close, onClose, children }) {
  const form = useForm({ note: "" });
  /** @param {Record<string, any>} values */
  const onSubmit = ({ note }) => close(note).then(onClose);
  // A scanner ends with Enter, which must not close a document.
  const onKeyDown = (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && event.preventDefault();
  return h(
    Dialog,
    { title, onClose },
    h(
      Form,
      { form, submit: action, onSubmit, onCancel: onClose },
      children,
      h(Field, { name: "note", label: t("reason"), maxLength: 500, onKeyDown }),
    ),
  );
}

/**
 * A button that asks for one value. `field` describes its input.
 * @param {{ title: string, class?: string, field: { name: string, label: string, kind: "date" | "money", required?: boolean }, value?: string | null, save: (value: any) => Promise<unknown>, children?: ComponentChildren }} props
 */
export const AskOne = (props) =>
  h(DialogButton, { label: props.title, class: props.class, dialog: (onClose) => h(OneValue, { ...props, onClose }) });

/** @param {Parameters<typeof AskOne>[0] & { onClose: () => void }} props */
function OneValue({ title, field, value, save, children, onClose }) {
  const form = useForm({ [field.name]: value ?? "" });
  /** @param {Record<string, any>} values */
  const onSubmit = (values) => save(values[field.name]).then(onClose);
  const submit = texts("ui")("save");
  return h(
    Dialog,
    { title, onClose },
    h(Form, { form, submit, onSubmit, onCancel: onClose }, children, h(Field, field)),
  );
}

/** @param {Consignment} consignment @param {(expected_on: string | null) => Promise<unknown>} save */
export const changeDay = ({ expected_on }, save) =>
  h(AskOne, {
    title: t("change_day"),
    field: { name: "expected_on", label: t("expected_on_optional"), kind: "date" },
    value: expected_on,
    save,
  });

/** A link that looks like a button. @param {string} address @param {string} text */
export const linkButton = (address, text, isMain = false) =>
  h("a", { class: isMain ? "button" : "button quiet", href: address }, text);

/** A labelled input outside a form. @param {string} label @param {string} value @param {(value: string) => void} set @param {Record<string, unknown>} [attributes] */
export const input = (label, value, set, attributes) =>
  h(
    "label",
    { class: "field" },
    label,
    h("input", { value, autocomplete: "off", onInput: (event) => set(event.currentTarget.value), ...attributes }),
  );
