// The one field. A scanner types a code and Enter, a hand types words, a phone's camera reads a barcode.

import { html } from "../ring/elements.js";
import { say } from "../ring/texts.js";
import { basket } from "./basket.js";
import { identify, search, withCode } from "./catalogue.js";
import { money, priceOf } from "./money.js";
import { explain } from "./session.js";
import { button, draw, find, focusField, hush, tell } from "./widgets.js";

const PAUSE_MS = 220; // a scanner is done by then
const COUNT = /^(\d{1,4})\s*[*x×]\s*(\S.*)$/i;
const INPUTS = "input, textarea, select, dialog *";

/** Tell whether a scanner typed this where people type a number of units. */
export const isScanned = (text) => !/^\d{0,7}$/.test(text.trim());

let typing;
let latest = ""; // what was last looked for: earlier answers come too late
let takeProduct = () => {};

function offer(products, quantity) {
  draw(
    find("found"),
    products.map((product) =>
      html(
        "li",
        {},
        button(
          [
            html("span", { class: "name" }, product.name),
            html("span", { class: "sku" }, product.sku),
            html("span", { class: "number" }, money(priceOf(product), product.currency)),
          ],
          () => choose(product, quantity),
        ),
      ),
    ),
  );
  find("found").hidden = products.length === 0;
}

/** Empty the field, and whatever it offers. */
export function reset() {
  clearTimeout(typing);
  latest = "";
  find("code").value = "";
  offer([]);
}

function choose(product, quantity) {
  reset();
  hush();
  takeProduct(product, quantity);
  focusField();
}

/** Take what was scanned or typed: a code, or words that fit one product. */
export async function take(text) {
  const [, count, rest] = COUNT.exec(text) ?? [];
  const code = rest ?? text;
  const quantity = Math.max(1, Number(count ?? 1));
  reset();
  try {
    const exact = withCode(basket.lines, code) ?? (await identify(code));
    const fitting = exact ? [exact] : await search(code);
    if (fitting.length === 1) {
      choose(fitting[0], quantity);
    } else if (fitting.length > 1) {
      offer(fitting, quantity);
      find("found").querySelector("button").focus();
      tell(say("several", { count: fitting.length }));
    } else {
      tell(say("unknown_code", { code }), "bad");
    }
  } catch (error) {
    tell(explain(error), "bad");
  }
}

async function suggest() {
  const text = find("code").value.trim();
  latest = text;
  const [, count, rest] = COUNT.exec(text) ?? [];
  if ((rest ?? text).length < 2) {
    offer([]);
    return;
  }
  const products = await search(rest ?? text).catch(() => []); // Enter asks again, and says what is wrong
  if (latest === text) {
    offer(products, Math.max(1, Number(count ?? 1)));
  }
}

function walk(event) {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const stops = [find("code"), ...find("found").querySelectorAll("button")];
  if (step && stops.length > 1) {
    event.preventDefault();
    stops[(stops.indexOf(document.activeElement) + step + stops.length) % stops.length].focus();
  } else if (event.key === "Escape") {
    reset();
    find("code").focus();
  }
}

/**
 * Let the field work. `took` gets each product with its quantity; `find` gets the text instead where products are not
 * what is looked for, and answers true; `entered` is told of Enter on the empty field.
 */
export function start({ took, findOther, entered }) {
  takeProduct = took;
  find("scan").addEventListener("submit", (event) => {
    event.preventDefault();
    const text = find("code").value.trim();
    if (!text) {
      entered();
    } else if (!findOther(text)) {
      take(text);
    }
  });
  find("code").addEventListener("input", () => {
    clearTimeout(typing);
    typing = setTimeout(suggest, PAUSE_MS);
  });
  find("scan").addEventListener("keydown", walk);
  // A scanner types wherever the page is: its first character moves on to the field.
  document.addEventListener("keydown", (event) => {
    const types = event.key.length === 1 && event.key !== " " && !event.ctrlKey && !event.metaKey && !event.altKey;
    if (types && !event.target.closest(INPUTS)) {
      find("code").focus();
    }
  });
}

