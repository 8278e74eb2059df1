// The locations in the settings. A single shop gets only the offer to add a second one.

import { settingsAt } from "../../shared/at-location.js";
import { call, callOnce } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { allLocations, isChain, loadLocations, MAIN, worksAt } from "../../ui/locations.js";
import { Action, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { nameOfClass } from "../../ui/shop-names.js";
import { texts } from "../../ui/texts.js";
import { ALL } from "../scope.js";
import { Entry, entryList, opener, Section } from "../section.js";
import { makeCode } from "./editing.js";
import { nameOfTill, TillDialog } from "./shop.js";
import { describeTax } from "./taxes.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { Place } from "../../ui/locations.js" */
/** @import { EditorProps, Shop } from "./editing.js" */

const t = texts("settings");
const ui = texts("ui");

/** @param {{ shop: Shop, open: import("./view.js").Open }} props */
export function Locations({ shop, open }) {
  const add =
    worksAt(ALL) &&
    opener(
      t("add_location"),
      open((props) => h(LocationDialog, props)),
    );
  if (!isChain()) {
    return h(Section, { title: t("second_shop"), note: t("second_shop_text"), buttons: add });
  }
  /** @param {Place} place */
  function entry(place) {
    const { location, name, address, timezone, closed } = place;
    const tills = shop.tills.filter((one) => one.location === location).map(nameOfTill);
    const facts = [
      address,
      timezone,
      place.tax_classes.length > 0 && t("own_taxes"),
      tills.join(", ") || t("no_till"),
      t("location_code", { location }),
    ];
    const note = [closed && [h("span", { class: "mark bad" }, t("closed")), " "], facts.filter(Boolean).join(" · ")];
    const addTill = open((props) => h(TillDialog, { ...props, location }));
    const edit = open((props) => h(LocationDialog, { ...props, place }));
    return h(
      Entry,
      { key: location, name, note },
      tills.length === 0 && !closed && worksAt(ALL) && opener(t("add_till"), addTill, `${t("add_till")} ${name}`),
      worksAt(location) && opener(ui("edit"), edit, `${ui("edit")} ${name}`),
    );
  }
  return h(
    Section,
    { title: t("locations"), note: t("locations_text"), buttons: add },
    entryList(allLocations().map(entry)),
  );
}

/** @param {string} location */
async function hasStock(location) {
  let cursor = /** @type {string | null} */ (null);
  do {
    /** @type {Schema<"Inventory">} */
    const page = await call("GET", "/stocks/reports/inventory", { query: { location, cursor }, timeoutMs: 60000 });
    if (page.stocks.some((stock) => stock.quantity > 0)) {
      return true;
    }
    cursor = page.next;
  } while (cursor);
  return false;
}

/** Return a sentence for each kind of goods that a location still has or expects. @param {string} location */
async function describeRemains(location) {
  const query = { location, status: /** @type {const} */ ("SENT") };
  const [isStocked, sent, ordered] = await Promise.all([
    may("report_inventory") && hasStock(location),
    may("list_transfers") ? call("GET", "/transfers", { query }) : null,
    may("list_purchase_orders") ? call("GET", "/purchase-orders", { query }) : null,
  ]);
  return [
    isStocked && t("close_has_stock"),
    sent?.transfers.length && t("close_has_transfers"),
    ordered?.purchase_orders.length && t("close_has_orders"),
  ].filter(Boolean);
}

/** @param {EditorProps & { place?: Place }} props */
function LocationDialog({ shop, place, onClose }) {
  const boxOf = (/** @type {string} */ taxClass, /** @type {string} */ code) => `tax ${code} ${taxClass}`;
  const ticked = settingsAt(shop, place).tax_classes.flatMap(({ name, taxes }) =>
    taxes.map((code) => [boxOf(name, code), true]),
  );
  const { name, address, phone, timezone } = place ?? {};
  const form = useForm({ name, address, phone, timezone, ...Object.fromEntries(ticked) });

  /** Return the classes whose ticked taxes differ from the chain's. @param {Values} values */
  const readClasses = (values) =>
    shop.tax_classes.flatMap((usual) => {
      const taxes = shop.taxes.map((tax) => tax.code).filter((code) => values[boxOf(usual.name, code)]);
      const isUsual = taxes.length === usual.taxes.length && taxes.every((code) => usual.taxes.includes(code));
      return isUsual ? [] : [{ name: usual.name, taxes }];
    });

  /** @param {string} message */
  async function finish(message) {
    await loadLocations();
    notify(message);
    onClose();
  }

  /** @param {Values} values */
  async function onSubmit(values) {
    const { name, address, phone, timezone } = values;
    const details = { name, address, phone, timezone, tax_classes: readClasses(values) };
    if (!place) {
      const location = makeCode(name, [ALL, ...allLocations().map((one) => one.location)]);
      await callOnce("POST", "/locations", { body: { location, ...details } });
      return finish(t("location_added", { name }));
    }
    // Only what was changed here is sent, so that a colleague's change of another field stays.
    const changed = Object.entries(details).filter(
      ([field, value]) => JSON.stringify(value) !== JSON.stringify(/** @type {Values} */ (place)[field]),
    );
    if (changed.length > 0) {
      await call("PATCH", "/locations/{location}", { path: place, body: Object.fromEntries(changed) });
    }
    await finish(t("saved"));
  }

  /** @param {Place} present */
  async function closeOrReopen(present) {
    const left = present.closed ? [] : await describeRemains(present.location);
    const text = [...left, t("close_text")].join(" ");
    const question = { title: t("close_what", { name }), text, action: t("close_location") };
    if (present.closed || (await confirm({ ...question, isDanger: true }))) {
      await call("PATCH", "/locations/{location}", { path: present, body: { closed: !present.closed } });
      await finish(t("saved"));
    }
  }

  const zones = [...new Set([...Intl.supportedValuesOf("timeZone"), timezone ?? shop.timezone])].sort();
  const zoneOptions = [["", t("usual_timezone", { timezone: shop.timezone })], ...zones.map((zone) => [zone, zone])];
  const classes = shop.tax_classes.map((taxClass) =>
    h(
      "fieldset",
      { class: "field" },
      h("legend", null, nameOfClass(taxClass.name)),
      shop.taxes.map((tax) =>
        h(Field, {
          name: boxOf(taxClass.name, tax.code),
          label: describeTax(tax),
          "aria-label": `${nameOfClass(taxClass.name)}: ${describeTax(tax)}`,
          kind: "checkbox",
        }),
      ),
    ),
  );
  return h(
    Dialog,
    { title: name ?? t("add_location"), onClose },
    h(
      Form,
      { form, submit: ui("save"), onSubmit, onCancel: onClose },
      h(Field, { name: "name", label: t("location_name"), required: true, maxLength: 64 }),
      h(Field, {
        name: "address",
        label: t("address"),
        hint: t("location_address_hint"),
        kind: "textarea",
        maxLength: 500,
      }),
      h(Field, { name: "phone", label: t("phone"), kind: "tel", maxLength: 40 }),
      h(Field, { name: "timezone", label: t("timezone"), kind: "select", options: zoneOptions }),
      shop.taxes.length > 0 &&
        h(
          "details",
          null,
          h("summary", null, t("taxes_here")),
          h("div", { class: "stack" }, h("p", { class: "soft small" }, t("taxes_here_text")), classes),
        ),
    ),
    place &&
      place.location !== MAIN &&
      h(
        "div",
        { class: "buttons apart" },
        h(
          Action,
          { run: () => closeOrReopen(place), class: "quiet" },
          t(place.closed ? "reopen_location" : "close_location"),
        ),
      ),
  );
}
