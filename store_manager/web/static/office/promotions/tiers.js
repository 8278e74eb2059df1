// The fields of a promotion with tiers: its customer groups, and its steps.

import { findGroup, MAX_GROUP_LENGTH } from "../../shared/customer-groups.js";
import { isSameGroup } from "../../shared/identities.js";
import { Field, readField } from "../../ui/form.js";
import { decimalInput } from "../../ui/formats.js";
import { loaded } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { MemberCount } from "../customers/group-members.js";
import { icon } from "../icons.js";
import { adder, Finding } from "../section.js";
import { countNamed } from "./sorts.js";

/** @import { Group } from "../../shared/customer-groups.js" */
/** @import { FieldOptions, FormState, Values } from "../../ui/form.js" */
/** @import { Deal, Part, Step } from "./sorts.js" */
/** @typedef {{ from: unknown, by: string, percent: unknown, price: unknown }} TypedStep */

const t = texts("promotions");

const MAX_STEPS = 10;

/** @type {TypedStep} */
const FIRST_STEP = { from: 6, by: "percent", percent: "", price: "" };

/** @type {Record<string, Omit<FieldOptions, "name" | "label">>} */
const NUMBERS = {
  from: { kind: "whole", required: true, min: 1, max: 1000000 },
  percent: { kind: "percent", required: true, min: "0.01", max: 100 },
  price: { kind: "money", required: true },
};

/** A field has the name that the API gives it, so that a refusal finds its place. @param {number} index @param {string} name */
const nameAt = (index, name) => `steps[${index}].${name}`;

/** @param {TypedStep[]} steps @returns {Values} */
const valuesOfSteps = (steps) => ({
  step_count: steps.length,
  ...Object.fromEntries(
    steps.flatMap((step, at) => Object.entries(step).map(([name, one]) => [nameAt(at, name), one])),
  ),
});

/** A price for a group has one step, from the first item. @param {Values} values @returns {TypedStep[]} */
function typedSteps(values) {
  const steps = Array.from({ length: values.step_count }, (_, at) => {
    const [from, by, percent, price] = ["from", "by", "percent", "price"].map((name) => values[nameAt(at, name)]);
    return { from, by, percent, price };
  });
  return values.sort === "trade" ? [{ ...steps[0], from: 1 }] : steps;
}

/** Return the values with which the fields begin. @param {Deal | undefined} deal @param {string | null} [group] */
export function tierValuesOf(deal, group) {
  const steps = deal?.steps?.map(({ from, percent, price }) => ({
    from: deal.sort === "trade" ? FIRST_STEP.from : from,
    by: price === null ? "percent" : "price",
    percent: decimalInput(percent),
    price: decimalInput(price),
  }));
  return { ...valuesOfSteps(steps ?? [FIRST_STEP]), groups: deal?.groups ?? (group ? [group] : []), new_group: "" };
}

/** @param {Values} values @returns {string[]} */
function chosenGroups({ groups, new_group }) {
  const typed = new_group?.trim();
  return typed && !groups.some((/** @type {string} */ one) => isSameGroup(one, typed)) ? [...groups, typed] : groups;
}

/** Return what is typed so far as a deal, or null while something is missing. @param {Values} values @param {Part[]} parts @returns {Deal | null} */
export function readTiers(values, parts) {
  /** @param {string} name @param {unknown} typed @returns {any} */
  const read = (name, typed) => readField({ name, label: "", ...NUMBERS[name] }, typed).value ?? null;
  /** @type {Step[]} */
  const steps = typedSteps(values).map((step) => {
    const percent = step.by === "percent" ? read("percent", step.percent) : null;
    const price = step.by === "price" ? read("price", step.price) : null;
    return { from: read("from", step.from), percent: percent && Number(percent), price };
  });
  const isComplete = steps.every((step) => step.from !== null && (step.percent ?? step.price) !== null);
  const groups = chosenGroups(values);
  if (!isComplete || (values.sort === "trade" && groups.length === 0)) {
    return null;
  }
  return {
    sort: values.sort,
    parts,
    percent: null,
    amount: null,
    price: null,
    minimum: null,
    paid: null,
    steps,
    groups,
  };
}

/** Return the name of a field that can't be meant, with the name of its message. @param {Values} values @param {Part[]} parts */
export function findTierMistake(values, parts) {
  if (values.sort === "trade" && chosenGroups(values).length === 0) {
    return ["new_group", "no_group"];
  }
  const priced = typedSteps(values).findIndex((step) => step.by === "price");
  return priced >= 0 && countNamed(parts[0]) === 0 ? [nameAt(priced, "price"), "price_needs_goods"] : null;
}

/** Return the chosen groups that no customer is in. @param {string[]} chosen @param {Group[] | undefined} known */
export const emptyGroups = (chosen, known) =>
  known ? chosen.filter((name) => !findGroup(known, name)?.hasCustomers) : [];

/** @param {{ form: FormState, load: import("../../ui/loading.js").Load<Group[] | undefined> }} props */
export function GroupChoice({ form, load }) {
  const known = load.data;
  const { sort } = form.values;
  const groups = /** @type {string[]} */ (form.values.groups);
  const names = [...(known ?? []).map((one) => one.name), ...groups.filter((name) => !findGroup(known, name))];

  /** @param {string} name */
  function drawGroup(name) {
    const others = groups.filter((one) => !isSameGroup(one, name));
    const isChosen = others.length < groups.length;
    const onInput = () => form.set({ groups: isChosen ? others : [...groups, name], new_group: form.values.new_group });
    const size = findGroup(known, name)?.hasCustomers && h("span", { class: "soft small" }, h(MemberCount, { name }));
    return h("label", { key: name }, h("input", { type: "checkbox", checked: isChosen, onInput }), name, " ", size);
  }

  const label = t(sort === "trade" ? "for_groups" : "only_for_groups");
  const empty = emptyGroups(chosenGroups(form.values), known);
  return [
    Boolean(load.error) && loaded(load, () => null),
    names.length > 0 &&
      h("fieldset", { class: "field" }, h("legend", null, label), h("div", { class: "choices" }, names.map(drawGroup))),
    h(Field, {
      name: "new_group",
      label: names.length > 0 ? t("new_group") : label,
      hint: t(sort === "trade" ? "new_group_hint" : "any_group_hint"),
      maxLength: MAX_GROUP_LENGTH,
    }),
    empty.length > 0 && h(Finding, { kind: "warn" }, t("group_is_empty", { names: empty.join(", ") })),
  ];
}

/** @param {{ form: FormState }} props */
export function Steps({ form }) {
  const steps = typedSteps(form.values);
  const hasQuantities = form.values.sort === "quantity";
  const options = ["percent", "price"].map((one) => [one, t(`step_${one}`)]);

  function add() {
    const last = steps[steps.length - 1];
    form.set(valuesOfSteps([...steps, { ...FIRST_STEP, by: last.by, from: Number(last.from) * 2 || "" }]));
  }

  /** @param {TypedStep} step @param {number} index */
  function drawStep({ by }, index) {
    /** @param {string} name @param {string} label */
    const numberField = (name, label) => h(Field, { key: name, name: nameAt(index, name), label, ...NUMBERS[name] });
    const onClick = () => form.set(valuesOfSteps(steps.filter((_, at) => at !== index)));
    const removal = { type: "button", class: "bare", "aria-label": t("remove_step", { number: index + 1 }), onClick };
    return h(
      "div",
      {
        class: hasQuantities ? "tier-step with-quantity" : "tier-step",
        role: "group",
        "aria-label": t("step", { number: index + 1 }),
      },
      hasQuantities && numberField("from", t("step_from")),
      h(Field, { key: "by", name: nameAt(index, "by"), label: t("by"), kind: "select", options }),
      numberField(by, t(by === "price" ? "unit_price" : "percent")),
      steps.length > 1 && h("button", removal, icon("close")),
    );
  }

  return [
    steps.map(drawStep),
    hasQuantities && steps.length < MAX_STEPS && h("div", null, adder(t("add_step"), add)),
    h("p", { class: "soft small" }, t(hasQuantities ? "steps_hint" : "trade_hint")),
  ];
}
