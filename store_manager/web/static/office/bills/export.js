// Lets the owner choose whether the journal has the suppliers' bills.

import { Field, useForm } from "../../ui/form.js";
import { date } from "../../ui/formats.js";
import { h } from "../../ui/preact.js";
import { may, shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { DialogButton } from "../record.js";
import { Editor, editOfFields } from "../settings/editing.js";

const t = texts("bills");

/** @param {{ onDone?: () => unknown }} props */
export function BillExportButton({ onDone }) {
  const settings = shop();
  /** @param {() => void} close */
  function dialog(close) {
    const onClose = () => {
      close();
      onDone?.();
    };
    return settings && h(BillExport, { shop: settings, onClose });
  }
  return may("change_shop") && h(DialogButton, { label: t("export"), dialog });
}

/** @param {import("../settings/editing.js").EditorProps} props */
function BillExport({ shop: opened, onClose }) {
  const form = useForm({ bills_exported_from: opened.bills_exported_from });
  /** @param {Record<string, any>} values */
  const edit = (values) => editOfFields(opened, values, (_, day) => (day ? date(day) : ""));
  return h(
    Editor,
    { title: t("export"), shop: opened, form, onClose, edit },
    h("p", { class: "soft" }, t("export_text")),
    h(Field, { name: "bills_exported_from", label: t("export_from"), kind: "date", hint: t("export_hint") }),
  );
}
