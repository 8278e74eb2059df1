// The two settings that stand beside the promotions: the loyalty rule, and the discounts that the till offers.

import { toDecimal } from "../../shared/amounts.js";
import { Field, readField, useForm } from "../../ui/form.js";
import { decimalInput, money, number } from "../../ui/formats.js";
import { h, useEffect, useState } from "../../ui/preact.js";
import { loadShop, may, useSession } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Entry, entryList, opener, Section } from "../section.js";
import { Editor, withEntry } from "../settings/editing.js";
import { leastAmount, nameSaving } from "./words.js";

/** @import { EditorProps, Shop } from "../settings/editing.js" */
/** @import { Values } from "../../ui/form.js" */
/** @typedef {Shop["saved_discounts"][number]} Discount */

const t = texts("promotions");

const MAX_DISCOUNTS = 20;

const POINTS = /** @type {const} */ ({ name: "points", kind: "whole", required: true, min: 1, max: 1000000 });
const PER = /** @type {const} */ ({ name: "per", kind: "money", required: true });

/** Return the percent of a sale that a rule gives back. @param {{ points: number, per: string }} rule @param {Shop} shop */
const percentOf = ({ points, per }, shop) => (100 * points) / 10 ** shop.decimal_places / Number(per);

/** @param {Shop["loyalty"]} rule @param {Shop} shop */
const describeRule = (rule, shop) =>
  rule
    ? t("rule", {
        count: rule.points,
        per: money(rule.per),
        value: money(toDecimal(100n, shop.decimal_places)),
        percent: number(percentOf(rule, shop), 2),
      })
    : "";

export function Rules() {
  const { shop } = useSession();
  const [editing, setEditing] = useState(/** @type {"loyalty" | { discount?: Discount } | null} */ (null));
  useEffect(() => void loadShop(), []);
  if (!shop) {
    return null;
  }
  const [mayEdit, discounts] = [may("change_shop"), shop.saved_discounts ?? []];
  const props = { shop, onClose: () => setEditing(null) };
  /** @param {Discount} discount */
  const drawDiscount = (discount) =>
    h(
      Entry,
      { name: discount.name, note: nameSaving(discount) },
      mayEdit && opener(texts("ui")("edit"), () => setEditing({ discount }), t("edit_discount", discount)),
    );
  return h(
    "div",
    { class: "side-by-side" },
    h(
      Section,
      {
        title: t("loyalty"),
        buttons: mayEdit && opener(t(shop.loyalty ? "change_rule" : "start_points"), () => setEditing("loyalty")),
      },
      shop.loyalty && h("p", null, describeRule(shop.loyalty, shop)),
      h("p", { class: "soft" }, t(shop.loyalty ? "loyalty_hint" : "no_loyalty")),
    ),
    h(
      Section,
      {
        title: t("discounts"),
        buttons: mayEdit && discounts.length < MAX_DISCOUNTS && opener(t("add_discount"), () => setEditing({})),
      },
      h("p", { class: "soft" }, t("discounts_hint")),
      discounts.length > 0 && entryList(discounts.map(drawDiscount)),
    ),
    editing && (editing === "loyalty" ? h(LoyaltyEditor, props) : h(DiscountEditor, { ...props, ...editing })),
  );
}

/** @param {EditorProps} props */
function LoyaltyEditor({ shop, onClose }) {
  const form = useForm({
    points: shop.loyalty?.points ?? 1,
    per: decimalInput(shop.loyalty?.per ?? toDecimal(100n, shop.decimal_places)),
  });
  const fields = [POINTS, { ...PER, min: leastAmount() }].map((one) => ({ ...one, label: t(one.name) }));
  const [points, per] = fields.map((one) => /** @type {any} */ (readField(one, form.values[one.name]).value));
  /** @param {Shop} present */
  const describe = (present) => describeRule(present.loyalty, present);
  function edit() {
    if (percentOf({ points, per }, shop) >= 100) {
      form.fail("points", t("too_generous"));
      return null;
    }
    return { apply: () => ({ loyalty: { points, per } }), describe };
  }
  const removal = shop.loyalty ? { apply: () => ({ loyalty: null }), describe, text: t("stop_text") } : undefined;
  return h(
    Editor,
    { title: t("loyalty"), shop, form, edit, removal, onClose },
    h(
      "div",
      { class: "columns" },
      fields.map((one) => h(Field, one)),
    ),
    points && per && h("p", { class: "notice", role: "status" }, describeRule({ points, per }, shop)),
  );
}

/** @param {EditorProps & { discount?: Discount }} props */
function DiscountEditor({ shop, discount, onClose }) {
  const form = useForm({
    name: discount?.name,
    by: discount?.amount ? "amount" : "percent",
    percent: decimalInput(discount?.percent),
    amount: decimalInput(discount?.amount),
  });
  const { by } = form.values;
  /** @param {Discount} one */
  const isSame = (one) => one.name === discount?.name;
  /** @param {Shop} present */
  const describe = (present) => present.saved_discounts.filter(isSame).map(nameSaving).join();
  /** @param {Values} values */
  function edit({ name, percent, amount }) {
    if (shop.saved_discounts.some((one) => !isSame(one) && one.name.toLowerCase() === name.toLowerCase())) {
      form.fail("name", t("name_taken"));
      return null;
    }
    const saved = { name, percent: by === "percent" ? Number(percent) : null, amount: by === "amount" ? amount : null };
    /** @param {Shop} present */
    const apply = (present) => ({ saved_discounts: withEntry(present.saved_discounts, isSame, saved) });
    return { apply, describe };
  }
  /** @param {Shop} present */
  const remove = (present) => ({ saved_discounts: present.saved_discounts.filter((one) => !isSame(one)) });
  const removal = discount && { apply: remove, describe, text: t("remove_discount_text") };
  return h(
    Editor,
    { title: discount?.name ?? t("add_discount"), shop, form, edit, removal, onClose },
    h(Field, { name: "name", label: t("name"), required: true, maxLength: 40, hint: t("discount_name_hint") }),
    h(Field, {
      name: "by",
      label: t("by"),
      kind: "radio",
      options: ["percent", "amount"].map((one) => [one, t(`by_${one}`)]),
    }),
    by === "percent"
      ? h(Field, { key: by, name: by, label: t(by), kind: "percent", required: true, min: "0.01", max: 100 })
      : h(Field, { key: by, name: by, label: t(by), kind: "money", required: true, min: leastAmount() }),
  );
}
