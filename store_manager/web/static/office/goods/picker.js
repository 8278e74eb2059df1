// A field for a scanner, a camera or a name. Scans queue up, and one that finds nothing stays visible. A scan that
// lands elsewhere on the page is taken out of there.

import { beep } from "../../shared/beep.js";
import { CameraPicture, hasCamera } from "../../shared/camera.js";
import { Keystrokes, likeliest } from "../../shared/keystrokes.js";
import { call, Refused, Unanswered } from "../../ui/api.js";
import { explain } from "../../ui/errors.js";
import { h, useEffect, useId, useLayoutEffect, useRef, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { thumbnail } from "../products/cells.js";
import { foldVariants, variantsOf } from "../products/rows.js";
import { nameOf } from "./catalogue.js";

/** @import { Product } from "./catalogue.js" */
/** @import { Row } from "../products/rows.js" */
/** @typedef {{ text: string, failure?: string, matches?: Row[], hasMore?: boolean }} Lookup */
/** @typedef {{ text: string, at: string }} KeptScan */
/** @typedef {{ scans: KeptScan[], keep: (text: string) => void, remove: (scan: KeptScan) => void }} Later */

const t = texts("goods");
const counter = texts("counter");
const RETRY_MS = 3000;
const MAX_MATCHES = 12;
/** Enough products for several styles. */
const MAX_FOUND = 100;

/**
 * `onPick` gets the product and the units that the scan stands for, null if they have to be typed. It may throw a
 * Mistake. `onBusy` tells whether scans are waiting.
 * A pack stands for the units of its base product, unless the caller `takesPacks`.
 * With `styles`, a name that finds several variants of a style opens its grid.
 * With `later`, scans wait there while the server does not answer. `onPick` then also gets their time.
 * @param {{ later?: Later, takesPacks?: boolean, styles?: import("./styles.js").Styles, onPick: (product: Product, units: number | null, at?: string) => void, onBusy?: (isBusy: boolean) => void }} props
 */
export function Picker({ onPick, onBusy, takesPacks, styles, later }) {
  const id = useId();
  const field = useRef(/** @type {HTMLInputElement | null} */ (null));
  const queue = useRef({ last: Promise.resolve(), waiting: 0, keys: new Keystrokes() }).current;
  const [open, setOpen] = useState(/** @type {Lookup[]} */ ([]));
  const [isCameraOn, setCameraOn] = useState(false);
  // A scan may end long after the drawing in which it began.
  const latest = useRef({ onPick, later });
  latest.current = { onPick, later };
  /** @param {Lookup} lookup */
  function show(lookup) {
    setOpen((others) => [...others, lookup]);
    beep(lookup.failure ? "bad" : "ask");
  }

  /** @param {Product} product @param {number | null} units @param {string} [at] */
  async function pick(product, units, at) {
    if (product.pack_of && !takesPacks) {
      const base = await call("GET", "/products/{product_id}", { path: { product_id: product.pack_of } });
      latest.current.onPick(base, (units ?? 1) * Number(product.pack_units), at);
      styles?.follow(base);
    } else {
      latest.current.onPick(product, units, at);
      styles?.follow(product);
    }
  }

  /** Return false if the scan has to wait for the server. @param {string} text @param {string} [at] */
  async function lookUp(text, at) {
    try {
      const scan = await call("GET", "/products/scan", { query: { code: text } }).catch(ignoreUnknown);
      if (scan) {
        await pick(scan.product, scan.quantity, at);
        return true;
      }
      const limit = styles ? MAX_FOUND : MAX_MATCHES;
      const { products, next } = await call("GET", "/products", { query: { search: text, limit } });
      const rows = foldVariants(products).flatMap((row) =>
        styles || row.products.length === 1 ? row : variantsOf(row),
      );
      const hasMore = Boolean(next) || rows.length > MAX_MATCHES;
      if (rows.length === 1 && products.length > 1 && !hasMore) {
        await styles?.choose(rows[0].name);
      } else {
        show(rows.length ? { text, matches: rows.slice(0, MAX_MATCHES), hasMore } : { text, failure: t("no_match") });
      }
    } catch (error) {
      if (later && error instanceof Unanswered) {
        return false;
      }
      show({ text, failure: explain(error) });
    }
    return true;
  }

  /** While scans wait, a new one joins them at once. @param {string} text */
  async function lookUpOrKeep(text) {
    if (latest.current.later?.scans.length || !(await lookUp(text))) {
      try {
        latest.current.later?.keep(text);
      } catch (error) {
        show({ text, failure: explain(error) });
      }
    }
  }

  // Only the tab that is shown tries again, so that two tabs don't count one scan twice.
  const [firstKept] = later?.scans ?? [];
  useEffect(() => {
    let timer = 0;
    let isWanted = Boolean(firstKept);
    async function retry() {
      if (!document.hidden && (await lookUp(firstKept.text, firstKept.at))) {
        latest.current.later?.remove(firstKept);
      } else if (isWanted) {
        timer = window.setTimeout(retry, RETRY_MS);
      }
    }
    isWanted && retry();
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [firstKept?.text, firstKept?.at]);

  /** @param {Event} event */
  function onSubmit(event) {
    event.preventDefault();
    const input = /** @type {HTMLInputElement} */ (field.current);
    take(input.value);
    input.value = "";
  }

  /** @param {string} typed */
  function take(typed) {
    const text = likeliest(queue.keys.readings(typed)).trim();
    queue.keys.clear();
    enqueue(text);
  }

  /** @param {string} text */
  function enqueue(text) {
    if (text) {
      queue.waiting++;
      onBusy?.(true);
      queue.last = queue.last.then(() => lookUpOrKeep(text)).then(() => onBusy?.(--queue.waiting > 0));
    }
  }

  /** Some scanners end a code with Tab. @param {KeyboardEvent} event */
  function onKeyDown(event) {
    const isCode = /^\S*\d\S*$/.test(likeliest(queue.keys.readings(field.current?.value ?? "")));
    if (event.key === "Tab" && !event.shiftKey && isCode) {
      onSubmit(event);
    }
  }

  /** @param {KeyboardEvent} event */
  function onAnyKey(event) {
    const target = /** @type {HTMLInputElement} */ (event.target);
    if (event.key === undefined || event.ctrlKey || event.metaKey || event.repeat || target.closest("dialog")) {
      return;
    }
    queue.keys.note(event);
    const isEnd = ["Enter", "Tab"].includes(event.key) && target !== field.current;
    const scan = isEnd && queue.keys.scanBefore(event.timeStamp);
    if (scan) {
      event.preventDefault();
      event.stopPropagation();
      if (target.matches("input, select") && target.value !== scan.before) {
        target.value = scan.before;
        target.dispatchEvent(new Event(target.matches("select") ? "change" : "input", { bubbles: true }));
      }
      field.current?.focus();
      take(scan.text);
    }
  }
  useLayoutEffect(() => {
    addEventListener("keydown", onAnyKey, { capture: true });
    return () => removeEventListener("keydown", onAnyKey, { capture: true });
  });

  /** @param {Lookup} lookup @param {Row} [choice] */
  async function close(lookup, choice) {
    setOpen((all) => all.filter((one) => one !== lookup));
    field.current?.focus();
    try {
      const [product, sibling] = choice?.products ?? [];
      if (sibling) {
        await styles?.choose(String(product.family));
      } else if (product) {
        await pick(product, product.unit ? null : 1);
      }
    } catch (error) {
      show({ text: lookup.text, failure: explain(error) });
    }
  }

  /** @param {Lookup} lookup */
  const drawLookup = (lookup) =>
    h(
      "div",
      { class: `notice lookup ${lookup.failure ? "bad" : ""}`, role: lookup.failure ? "alert" : "status" },
      h(
        "p",
        null,
        h("strong", null, lookup.text),
        " – ",
        lookup.failure ?? t(lookup.hasMore ? "many_matches" : "matches"),
      ),
      h("button", { type: "button", class: "bare", onClick: () => close(lookup) }, t("dismiss")),
      lookup.matches &&
        h(
          "div",
          { class: "choices-list" },
          lookup.matches.map((row) => choiceButton(row, () => close(lookup, row))),
        ),
    );

  const camera = counter(isCameraOn ? "camera_close" : "camera");
  return h(
    "div",
    { class: "stack picker" },
    h(
      "form",
      { onSubmit },
      h("label", { for: id, class: "unseen" }, t("scan")),
      icon("scan"),
      h("input", {
        id,
        ref: field,
        type: "search",
        placeholder: t("scan_short"),
        maxLength: 100,
        autocomplete: "off",
        autocapitalize: "off",
        onKeyDown,
      }),
      h("button", { type: "submit", class: "quiet", "aria-label": t("find"), title: t("find") }, icon("find")),
      hasCamera() &&
        h(
          "button",
          {
            type: "button",
            class: "quiet",
            "aria-label": camera,
            title: camera,
            onClick: () => setCameraOn(!isCameraOn),
          },
          icon(isCameraOn ? "close" : "camera"),
        ),
    ),
    isCameraOn &&
      h(CameraPicture, {
        onCode: enqueue,
        onRefused: (failure) => show({ text: counter("camera"), failure }),
        onClose: () => setCameraOn(false),
      }),
    open.map(drawLookup),
  );
}

/** A product or a whole style, with its picture. @param {Row} row @param {() => void} onClick @param {string} [note] */
export function choiceButton(row, onClick, note) {
  const { products } = row;
  const kind = products.length > 1 ? t("variants", { count: products.length }) : products[0].sku;
  const name = products.length > 1 ? row.name : nameOf(products[0]);
  return h(
    "button",
    { key: row.key, type: "button", class: "quiet", onClick },
    thumbnail(row),
    h("span", { class: "named" }, h("span", null, name), h("span", { class: "soft small" }, note ?? kind)),
  );
}

/** Put the cursor where the next scan belongs. */
export function focusPicker() {
  /** @type {HTMLElement | null} */ (document.querySelector(".picker input"))?.focus();
}

/** @param {unknown} error */
function ignoreUnknown(error) {
  if (error instanceof Refused && error.code === "PRODUCT_NOT_FOUND") {
    return null;
  }
  throw error;
}
