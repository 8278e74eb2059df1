// How long the shop's quotes hold.

import { Field, useForm } from "../../ui/form.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { opener, Section } from "../section.js";
import { Editor, editOfFields } from "./editing.js";

const t = texts("quotes");

const MAX_DAYS = 365;

/** @param {{ shop: import("./editing.js").Shop, open: import("./view.js").Open }} props */
export function Quoting({ shop, open }) {
  const edit = open((props) => h(QuotingDialog, props));
  const label = texts("ui")("edit");
  const days = texts("records")("days", { count: shop.quote_days });
  return h(
    Section,
    { title: t("title"), buttons: opener(label, edit, `${label} ${t("title")}`) },
    h("dl", { class: "values" }, h("dt", null, t("validity")), h("dd", null, days)),
  );
}

/** @param {import("./editing.js").EditorProps} props */
function QuotingDialog({ shop, onClose }) {
  const form = useForm({ quote_days: String(shop.quote_days) });
  const field = { name: "quote_days", label: t("days"), hint: t("days_hint"), required: true, min: 1, max: MAX_DAYS };
  return h(
    Editor,
    { title: t("title"), shop, form, onClose, edit: (values) => editOfFields(shop, values, (_, days) => String(days)) },
    h(Field, { ...field, kind: "whole" }),
  );
}
