// Finds a gift card.

import { call } from "../../ui/api.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { Heading } from "../../ui/heading.js";
import { h } from "../../ui/preact.js";
import { go } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";

/** @import { Values } from "../../ui/form.js" */

const t = texts("gift-cards");

export function Lookup() {
  const form = useForm({ code: "" });
  /** @param {Values} values */
  const onSubmit = async ({ code }) =>
    go("gift-cards", (await call("POST", "/gift-cards/lookup", { body: { code } })).card_id);
  const field = h(Field, { name: "code", label: t("code"), hint: t("code_hint"), required: true, maxLength: 64 });
  return [
    h(Heading, { title: t("title") }),
    h("div", { class: "card" }, h(Form, { form, submit: t("look_up"), onSubmit }, field)),
    h("p", { class: "soft" }, t("about")),
  ];
}
