// The minimum stock of the shop, and of some categories.

import { Field, useForm } from "../../ui/form.js";
import { number } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useNames } from "../goods/facets.js";
import { adder, Entry, entriesEnd, entryList, entryOpener, opener, Section } from "../section.js";
import { isSameCategory } from "../stock/urgency.js";
import { Editor, editOfFields, withEntry } from "./editing.js";

/** @import { Edit, EditorProps, Shop } from "./editing.js" */
/** @typedef {Shop["category_minimums"][number]} CategoryMinimum */

const t = texts("stock");
const ui = texts("ui");

const MAX_MINIMUM = 1000;
const MAX_CATEGORIES = 200;

/** @param {number} minimum */
const describe = (minimum) => (minimum ? t("warns_below", { units: number(minimum) }) : t("never_warns"));

/** @param {string} name */
const minimumField = (name) =>
  h(Field, { name, label: t("minimum"), hint: t("minimum_hint"), kind: "whole", required: true, max: MAX_MINIMUM });

/** @param {{ shop: Shop, open: import("./view.js").Open }} props */
export function Minimums({ shop, open }) {
  const edit = open((props) => h(ShopDialog, props));
  const add = open((props) => h(CategoryDialog, props));
  const entries = shop.category_minimums.map((own) => {
    const editOwn = open((props) => h(CategoryDialog, { ...props, own }));
    const arrow = entryOpener(`${ui("edit")} ${own.category}`, editOwn);
    return h(Entry, { name: own.category, sign: "products", note: describe(own.minimum) }, arrow);
  });
  const title = t("shop_minimum");
  return [
    h(
      Section,
      { title, note: t("shop_minimum_text"), buttons: opener(ui("edit"), edit, `${ui("edit")} ${title}`) },
      h("dl", { class: "values" }, h("dt", null, t("tab_low")), h("dd", null, describe(shop.minimum_stock))),
    ),
    h(
      Section,
      { title: t("category_minimums"), note: t("category_minimums_text") },
      entries.length > 0 && entryList(entries),
      entries.length < MAX_CATEGORIES && entriesEnd(adder(t("add_category_minimum"), add)),
    ),
  ];
}

/** @param {EditorProps} props */
function ShopDialog({ shop, onClose }) {
  const form = useForm({ minimum_stock: String(shop.minimum_stock) });
  /** @param {import("../../ui/form.js").Values} values */
  const edit = (values) => editOfFields(shop, values, (_, minimum) => describe(minimum));
  return h(Editor, { title: t("shop_minimum"), shop, form, onClose, edit }, minimumField("minimum_stock"));
}

/** @param {EditorProps & { own?: CategoryMinimum }} props */
function CategoryDialog({ shop, own, onClose }) {
  const form = useForm({ category: own?.category ?? "", minimum: own ? String(own.minimum) : "" });
  const { names } = useNames("category", String(form.values.category ?? ""));
  /** Return the edit that gives a category this entry, or none. @param {string} category @param {CategoryMinimum} [entry] @returns {Edit} */
  function editOf(category, entry) {
    const isOwn = (/** @type {CategoryMinimum} */ one) => isSameCategory(one.category, category);
    return {
      apply: ({ category_minimums: all }) => ({
        category_minimums: entry ? withEntry(all, isOwn, entry) : all.filter((one) => !isOwn(one)),
      }),
      describe: (settings) => String(settings.category_minimums.find(isOwn)?.minimum ?? ""),
    };
  }
  /** @param {import("../../ui/form.js").Values} values */
  const edit = ({ category = own?.category, minimum }) => editOf(category, { category, minimum });
  const removal = own && { ...editOf(own.category), text: t("remove_category_minimum_text") };
  const label = texts("facets")("category");
  return h(
    Editor,
    { title: own?.category ?? t("add_category_minimum"), shop, form, onClose, edit, removal },
    !own && h(Field, { name: "category", label, required: true, maxLength: 64, suggestions: names }),
    minimumField("minimum"),
  );
}
