// The customer groups. A group is only a name: it exists while a customer or a promotion has it.

import { call } from "../ui/api.js";
import { Field } from "../ui/form.js";
import { useLoad } from "../ui/loading.js";
import { h } from "../ui/preact.js";
import { may } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { isSameGroup } from "./identities.js";

/** @typedef {import("../ui/api.js").Schema<"Promotion">} Promotion */
/** @typedef {{ name: string, hasCustomers: boolean, promotions: Promotion[] }} Group Its promotions have not ended. */

const t = texts("customer-groups");

export const MAX_GROUP_LENGTH = 60;

/** Return the running and planned promotions for a group. @param {Promotion[]} promotions @param {string} name */
export const promotionsOf = (promotions, name) =>
  promotions.filter((one) => one.status !== "ENDED" && one.customer_groups.some((group) => isSameGroup(group, name)));

/** Return the groups of customers and of promotions, by name. @returns {Promise<Group[]>} */
export async function readGroups() {
  const [{ customer_groups: used }, { promotions }] = await Promise.all([
    call("GET", "/users/groups"),
    call("GET", "/promotions"),
  ]);
  const named = promotions.flatMap((one) => (one.status === "ENDED" ? [] : one.customer_groups));
  return [...used, ...named]
    .filter((name, at, all) => all.findIndex((other) => isSameGroup(name, other)) === at)
    .sort((one, other) => one.localeCompare(other))
    .map((name) => ({ name, hasCustomers: used.includes(name), promotions: promotionsOf(promotions, name) }));
}

export const maySeeGroups = () => may("list_customer_groups") && may("list_promotions");

/** The groups stay unknown to a role that may not list them. */
export const useGroups = () => useLoad(async () => (maySeeGroups() ? readGroups() : undefined), []);

/** @param {Group[] | undefined} groups @param {string} name */
export const findGroup = (groups, name) => groups?.find((one) => isSameGroup(one.name, name));

/** @param {Promotion[]} promotions */
const namesOf = (promotions) => promotions.map((one) => one.name).join(", ");

/** The field of a customer's form. Its hint says which prices the typed group gets, and which of the `saved` one it lacks. @param {{ typed?: string | null, saved?: string | null }} props */
export function GroupField({ typed, saved }) {
  const groups = useGroups().data;
  const [gets, had] = [typed, saved].map((name) => findGroup(groups, name ?? "")?.promotions ?? []);
  const lost = had.filter((one) => !gets.includes(one));
  const prices = gets.length > 0 ? t("gets", { names: namesOf(gets) }) : t("usual_prices");
  const hints = [
    groups && typed?.trim() ? prices : t("field_hint"),
    lost.length > 0 && t("loses", { names: namesOf(lost) }),
  ];
  return h(Field, {
    name: "customer_group",
    label: t("group"),
    hint: hints.filter(Boolean).join(" "),
    maxLength: MAX_GROUP_LENGTH,
    suggestions: groups?.length ? groups.map((one) => one.name) : undefined,
  });
}
