// One form for every sort of promotion. A change sends only what differs, so a colleague's other changes stay.

import { useGroups } from "../../shared/customer-groups.js";
import { call, callOnce } from "../../ui/api.js";
import { Mistake } from "../../ui/errors.js";
import { Field, Form, readField, useForm } from "../../ui/form.js";
import { decimalInput, fromShopClock } from "../../ui/formats.js";
import { useLeaveQuestion } from "../../ui/leaving.js";
import { returnTo } from "../../ui/list/address.js";
import { allLocations, isChain, openLocations, worksAt } from "../../ui/locations.js";
import { notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { makeBarcode } from "../labels/own-barcodes.js";
import { columns } from "../record.js";
import { opener, Section } from "../section.js";
import { Chosen, GoodsDialog } from "./goods.js";
import { KitFigures, KitParts, KitPartsDialog } from "./kit.js";
import { Overlaps } from "./overlaps.js";
import { ALL_GOODS, dealOf, firstParts, goodsOf, hasTiers, SORTS, termsOf } from "./sorts.js";
import { emptyGroups, findTierMistake, GroupChoice, readTiers, Steps, tierValuesOf } from "./tiers.js";
import { clockOf, describe, describeDates, describeLimits, leastAmount, useProductNames } from "./words.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { FieldOptions, Values } from "../../ui/form.js" */
/** @import { Deal, Goods, Part, Sort } from "./sorts.js" */
/** @typedef {Schema<"Promotion">} Promotion */

const t = texts("promotions");

const DAY_MS = 86400000;
const MAX_PARTS = 10;

/** @type {Record<string, Omit<FieldOptions, "name" | "label">>} */
const NUMBERS = {
  percent: { kind: "percent", required: true, min: "0.01", max: 100 },
  amount: { kind: "money", required: true },
  price: { kind: "money", required: true },
  minimum: { kind: "money", required: true },
  paid: { kind: "whole", required: true, min: 1 },
  count: { kind: "whole", required: true, min: 1, max: 1000 },
};

/** A scanner ends a barcode with Enter, which must not send the form. @param {KeyboardEvent} event */
const stayOnEnter = (event) => event.key === "Enter" && event.preventDefault();

/** @param {Part[]} parts */
const countsOf = (parts) => Object.fromEntries(parts.map((part, index) => [`count${index}`, part.count]));

/** @param {Promotion | undefined} promotion @param {Deal | undefined} deal @returns {Values} */
function valuesOf(promotion, deal) {
  const { starts_at, ends_at } = promotion ?? {};
  return {
    ...Object.fromEntries(allLocations().map(({ location }) => [`at_${location}`, isAt(promotion, location)])),
    ...countsOf(deal?.parts ?? []),
    name: promotion?.name,
    code: promotion?.code,
    exclusion_group: promotion?.exclusion_group,
    sort: deal?.sort ?? "each",
    by: deal?.amount ? "amount" : "percent",
    percent: decimalInput(deal?.percent),
    amount: decimalInput(deal?.amount),
    price: decimalInput(deal?.price),
    minimum: decimalInput(deal?.minimum),
    paid: deal?.paid ?? 2,
    first_day: starts_at ? clockOf(starts_at).slice(0, 10) : "",
    last_day: ends_at ? clockOf(Date.parse(ends_at) - 1).slice(0, 10) : "",
  };
}

/** @param {Promotion | undefined} promotion @param {string} location */
const isAt = (promotion, location) =>
  promotion ? promotion.locations.length === 0 || promotion.locations.includes(location) : worksAt(location);

/** Return what is typed so far as a deal, or null while a number is missing. @param {Values} values @param {Part[]} parts @returns {Deal | null} */
function readDeal(values, parts) {
  const { sort, by } = values;
  if (hasTiers(sort)) {
    return readTiers(values, parts);
  }
  /** @type {Record<string, string[]>} */
  const needed = {
    each: [by],
    spend: [by, "minimum"],
    multi: ["paid"],
    get: ["percent"],
    bundle: ["price"],
    kit: ["price"],
  };
  /** @param {string} name @param {unknown} typed @returns {any} */
  const read = (name, typed) => readField({ name, label: "", ...NUMBERS[name] }, typed).value ?? null;
  const numbers = Object.fromEntries(needed[sort].map((one) => [one, read(one, values[one])]));
  const isGroup = sort !== "each" && sort !== "spend";
  const counted = parts.map((part, at) => ({ ...part, count: isGroup ? read("count", values[`count${at}`]) : 1 }));
  if (parts.length === 0 || [...Object.values(numbers), ...counted.map((part) => part.count)].includes(null)) {
    return null;
  }
  const percent = numbers.percent ? Number(numbers.percent) : null;
  return { amount: null, price: null, minimum: null, paid: null, ...numbers, percent, sort, parts: counted };
}

/** Return the dates, locations, code and barcode. A day that was not changed keeps its time. @param {Values} values @param {Promotion} [before] */
function readLimits(values, before) {
  const opened = valuesOf(before, undefined);
  /** @param {string} name @param {string | null | undefined} stored @param {number} laterMs */
  function momentOf(name, stored, laterMs) {
    const day = new Date(Date.parse(values[name]) + laterMs).toJSON()?.slice(0, 10);
    if (!day || !/^\d{4}-/.test(day)) {
      return null;
    }
    return values[name] === opened[name] && stored ? stored : fromShopClock(`${day}T00:00`, shop()?.timezone);
  }
  const codes = allLocations().map((one) => one.location);
  const locations = codes.filter((code) => values[`at_${code}`]);
  const isAsBefore = before && codes.every((code) => values[`at_${code}`] === opened[`at_${code}`]);
  const isKit = values.sort === "kit";
  return {
    starts_at: momentOf("first_day", before?.starts_at, 0),
    ends_at: momentOf("last_day", before?.ends_at, DAY_MS),
    locations: isAsBefore ? before.locations : locations.length < codes.length ? locations : [],
    code: /** @type {string | null} */ ((!isKit && values.code?.trim().toUpperCase()) || null),
    exclusion_group: /** @type {string | null} */ ((!isKit && values.exclusion_group?.trim()) || null),
    barcode: /** @type {string | null} */ (isKit ? values.barcode : null),
  };
}

/** Return the name of a field whose value contradicts another one, with the name of its message. @param {Values} values @param {Part[]} parts */
function findContradiction(values, parts) {
  if (values.sort === "multi" && values.paid >= values.count0) {
    return ["paid", "pay_less"];
  }
  if (values.first_day && values.last_day && values.last_day < values.first_day) {
    return ["last_day", "ends_early"];
  }
  const boxes = openLocations().map((one) => `at_${one.location}`);
  if (isChain() && !boxes.some((name) => values[name])) {
    return [boxes[0], "no_location"];
  }
  return hasTiers(values.sort) ? findTierMistake(values, parts) : null;
}

/**
 * A new promotion may begin as a copy of a `model`, or as the price for a customer `group`.
 * @param {{ promotion?: Promotion, firstSort?: Sort, model?: Promotion, group?: string | null }} props
 */
export function PromotionForm({ promotion, firstSort = "each", model, group }) {
  const stored = promotion && dealOf(promotion);
  const first = stored ?? (model && dealOf(model));
  const [initial] = useState(() => ({
    ...valuesOf(promotion ?? model, first),
    ...tierValuesOf(first, group),
    sort: first?.sort ?? (group ? "trade" : firstSort),
    barcode: promotion?.barcode ?? makeBarcode(),
  }));
  const groups = useGroups();
  const form = useForm(initial);
  const [initialParts] = useState(first?.parts ?? firstParts(firstSort, ALL_GOODS));
  const [parts, setParts] = useState(initialParts);
  useLeaveQuestion(form.values !== initial || parts !== initialParts);
  const [choosing, setChoosing] = useState(/** @type {number | null} */ (null));
  useProductNames(parts.flatMap((part) => part.products));
  const { sort, by } = form.values;
  const isKit = sort === "kit";

  /** @param {Part[]} changed */
  function arrange(changed) {
    setParts(changed);
    form.set(countsOf(changed));
  }
  const typedParts = parts.map((part, index) => ({ ...part, count: form.values[`count${index}`] }));

  /** @param {{ currentTarget: HTMLInputElement }} event */
  function changeSort({ currentTarget }) {
    const chosen = /** @type {Sort} */ (currentTarget.value);
    const keptPercent = ["each", "spend"].includes(sort) ? form.values.percent : "";
    form.set({ sort: chosen, percent: chosen === "get" ? "100" : keptPercent });
    arrange(firstParts(chosen, parts[0] ?? ALL_GOODS));
  }

  /** What the customer gets follows what the customer buys, until it is chosen. @param {number} index @returns {(goods: Goods) => void} */
  const changeGoods = (index) => (goods) =>
    setParts((all) => {
      const former = JSON.stringify(goodsOf(all[index]));
      const follows = (/** @type {Part} */ part) => part.isReduced && JSON.stringify(goodsOf(part)) === former;
      return all.map((part, at) => (at === index || follows(part) ? { ...part, ...goodsOf(goods) } : part));
    });

  /** @param {Values} values */
  async function onSubmit(values) {
    if (parts.length === 0) {
      throw new Mistake(t("kit_no_parts"));
    }
    const [deal, contradiction] = [readDeal(form.values, parts), findContradiction(values, parts)];
    if (contradiction || !deal) {
      return contradiction && form.fail(contradiction[0], t(contradiction[1]));
    }
    const wanted = Object.entries({ name: values.name, ...termsOf(deal), ...readLimits(values, promotion) });
    const before = /** @type {Values} */ (stored ? { ...promotion, ...termsOf(stored) } : {});
    const changed = wanted.filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name] ?? null));
    // The fields of a deal make sense only together, but the goods, steps and groups of tiers each stand alone.
    const terms = Object.entries(termsOf(deal));
    const staysTiers = promotion?.kind === "tiers" && termsOf(deal).kind === "tiers";
    const isNewDeal = stored && !staysTiers && terms.some(([name]) => changed.some(([other]) => other === name));
    const body = /** @type {Schema<"PromotionNew">} */ (Object.fromEntries([...changed, ...(isNewDeal ? terms : [])]));
    if (!promotion) {
      await callOnce("POST", "/promotions", { body });
    } else if (changed.length > 0) {
      await call("PATCH", "/promotions/{promotion_id}", { path: { promotion_id: promotion.promotion_id }, body });
    }
    notify(t("saved", { name: values.name }));
    // A new group gets its customers next.
    const [empty] = promotion ? [] : emptyGroups(deal.groups ?? [], groups.data);
    return empty ? go("customers", "groups", empty) : returnTo(href("promotions"));
  }

  /** @param {string} name @param {{ label?: string } & Record<string, unknown>} [options] */
  const field = (name, { label, ...more } = {}) =>
    h(Field, { key: name, name, label: label ?? t(name), ...NUMBERS[name], ...more });

  /** @param {Part} part @param {number} index */
  function drawPart(part, index) {
    const title = { get: part.isReduced ? "part_got" : "part_bought", bundle: "part_of_set" }[String(sort)] ?? "goods";
    const legend = t(title, { number: index + 1 });
    const remove = () => arrange(typedParts.filter((_, at) => at !== index));
    return h(
      "fieldset",
      { class: "deal-part" },
      h("legend", null, legend),
      ["get", "bundle"].includes(sort) && field(`count${index}`, { ...NUMBERS.count, label: t("count") }),
      h(
        Chosen,
        { goods: part, onChange: changeGoods(index) },
        opener(t("choose"), () => setChoosing(index), `${t("choose")}: ${legend}`),
        sort === "bundle" &&
          parts.length > 1 &&
          h("button", { type: "button", class: "bare", onClick: remove }, t("remove_part")),
      ),
    );
  }

  const saving = [
    field("by", { kind: "radio", options: ["percent", "amount"].map((one) => [one, t(`by_${one}`)]) }),
    field(by, by === "amount" ? { min: leastAmount() } : {}),
  ];
  const numbers = {
    each: saving,
    spend: [field("minimum"), ...saving],
    multi: [field("count0", { ...NUMBERS.count, label: t("bought"), min: 2 }), field("paid", { hint: t("paid_hint") })],
    get: [field("percent", { hint: t("percent_hint") })],
    bundle: [field("price")],
    kit: [
      field("price", { label: t("kit_price") }),
      field("barcode", { required: true, maxLength: 48, hint: t("barcode_hint"), onKeyDown: stayOnEnter }),
    ],
  }[String(sort)];
  const addPart = () => arrange([...typedParts, ...firstParts("bundle", ALL_GOODS)]);
  const [deal, limits] = [readDeal(form.values, parts), readLimits(form.values, promotion)];
  const preview = h(
    "p",
    { class: "deal-preview", role: "status" },
    deal ? [h("strong", null, describe(deal)), ` ${describeDates(limits)}. ${describeLimits(limits)}`] : t("preview"),
  );
  const { code, barcode, ...scope } = limits;
  const planned = deal && { ...termsOf(deal), ...scope, promotion_id: promotion?.promotion_id };
  const submit = promotion ? texts("ui")("save") : t("create");
  return h(
    "div",
    { class: "promotion-form" },
    h(
      Form,
      { form, submit, onSubmit, onCancel: () => returnTo(href("promotions")), summary: preview },
      columns(
        h(
          Section,
          { title: t("what") },
          field("name", { required: true, maxLength: 60, hint: t("name_hint") }),
          field("sort", { kind: "radio", options: SORTS.map((one) => [one, t(`sort_${one}`)]), onInput: changeSort }),
          sort === "trade" && h(GroupChoice, { form, load: groups }),
          isKit
            ? h(KitParts, { parts: typedParts, onChange: arrange, onAdd: () => setChoosing(0) })
            : parts.map(drawPart),
          sort === "bundle" && parts.length < MAX_PARTS && h("div", null, opener(t("add_part"), addPart)),
          hasTiers(sort) ? h(Steps, { form }) : h("div", { class: "columns deal-numbers" }, numbers),
          sort === "quantity" && h(GroupChoice, { form, load: groups }),
        ),
        [
          isKit && h(KitFigures, { parts: typedParts, price: form.values.price, locations: limits.locations }),
          h(
            Section,
            { title: t(isChain() ? "when_where" : "when") },
            h(
              "div",
              { class: "columns" },
              field("first_day", { kind: "date", hint: t("first_day_hint") }),
              field("last_day", { kind: "date", hint: t("last_day_hint") }),
              !isKit && field("code", { maxLength: 32, autocapitalize: "characters", hint: t("code_hint") }),
              !isKit && field("exclusion_group", { maxLength: 60, hint: t("exclusion_group_hint") }),
            ),
            isChain() &&
              h(
                "fieldset",
                { class: "deal-part" },
                h("legend", null, t("locations")),
                openLocations().map(({ location, name }) =>
                  h(Field, { name: `at_${location}`, label: name || location, kind: "checkbox" }),
                ),
              ),
          ),
        ],
      ),
      h(Overlaps, { planned }),
    ),
    choosing !== null &&
      isKit &&
      h(KitPartsDialog, { parts: typedParts, onChange: arrange, onClose: () => setChoosing(null) }),
    choosing !== null &&
      !isKit &&
      h(GoodsDialog, { goods: parts[choosing], onChange: changeGoods(choosing), onClose: () => setChoosing(null) }),
  );
}
