import { Field, Form, useForm } from "../ui/form.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

/** @import { Values } from "../ui/form.js" */

const t = texts("session");

/** Shows a new recovery code until its owner has put it away. @param {{ code: string, onDone: () => unknown }} props */
export function RecoveryCode({ code, onDone }) {
  const form = useForm({ is_kept: false });
  /** @param {Values} values */
  const onSubmit = (values) => (values.is_kept ? onDone() : form.fail("is_kept", t("keep_code_first")));
  return h(
    Form,
    { form, submit: t("continue"), onSubmit },
    h("p", null, t("recovery_code_text")),
    h("p", { class: "recovery-code", translate: false }, code),
    h(Field, { name: "is_kept", kind: "checkbox", label: t("code_is_kept"), autofocus: true }),
  );
}
