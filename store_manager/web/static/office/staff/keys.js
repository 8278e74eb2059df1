// Access without a PIN: the keys of programs, and links that sign a guest in.

import { roleName } from "../../session/pins.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { dateTime } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { Action, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { session } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { opener, Section } from "../section.js";
import { describeLimit, limitFields, limitValues, readLimit } from "./limit.js";
import { SharedLink } from "./link.js";
import { roleField } from "./people.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */
/** @import { ComponentChildren } from "../../ui/preact.js" */

const t = texts("staff");
const ui = texts("ui");

/** @param {Schema<"AccessKey">} key */
const isValid = (key) => !key.revoked_at && Date.parse(key.ends_at ?? "") > Date.now();

/** @param {Schema<"AccessKey">} key */
const describeEnd = (key) =>
  t(isValid(key) ? "until" : "ended", { end: dateTime(key.revoked_at ?? key.ends_at ?? "") });

/** @param {{ onCascade: () => void }} props */
export function Keys({ onCascade }) {
  const [showsEnded, setShowsEnded] = useState(false); // what came from an ended key may still work
  const shown = useLoad(async () => {
    const { keys } = await call("GET", "/keys");
    return keys.filter((key) => showsEnded || isValid(key));
  }, [showsEnded]);
  const [adding, setAdding] = useState(/** @type {"" | "key" | "link"} */ (""));
  function onClose() {
    setAdding("");
    shown.reload();
  }
  /** @param {Schema<"AccessKey">} key @param {boolean} cascade */
  async function revoke({ key_id, name }, cascade) {
    const question = { title: t("revoke_what", { name }), text: t(cascade ? "revoke_leaked_text" : "revoke_key_text") };
    if (await confirm({ ...question, action: t("revoke"), isDanger: true })) {
      await call("DELETE", "/keys/{key_id}", { path: { key_id }, query: { cascade } });
      notify(t("revoked", { name }));
      if (cascade) {
        onCascade();
      }
      await shown.reload();
    }
  }
  /** @param {Schema<"AccessKey">} key */
  const menu = (key) =>
    h(
      ActionMenu,
      { name: texts("list")("actions_of", { name: key.name }) },
      isValid(key) &&
        h(
          Action,
          { run: () => revoke(key, false), class: "danger", "aria-label": `${t("revoke")} ${key.name}` },
          t("revoke"),
        ),
      h(Action, { run: () => revoke(key, true), class: "danger" }, t("revoke_leaked")),
    );
  const buttons = [opener(t("add_key"), () => setAdding("key")), opener(t("add_link"), () => setAdding("link"))];
  return h(
    Section,
    { title: t("keys"), note: t("keys_text"), buttons },
    list({
      label: t("keys"),
      rows: shown,
      wraps: true,
      keyOf: (key) => key.key_id,
      empty: h("p", { class: "soft" }, t("no_keys")),
      columns: [
        { title: t("name"), cell: (key) => key.name, note: (key) => t(`kind_${key.kind}`) },
        {
          title: t("role"),
          place: "note",
          cell: (key) => [roleName(key.role), describeLimit(key.locations)].filter(Boolean).join(" · "),
        },
        { title: t("valid"), place: "note", cell: describeEnd },
        { title: texts("list")("actions"), place: "action", cell: menu },
      ],
    }),
    h(
      "p",
      null,
      opener(t(showsEnded ? "hide_ended" : "show_ended"), () => setShowsEnded(!showsEnded)),
    ),
    adding && h(KeyDialog, { isLink: adding === "link", onClose }),
  );
}

/** @param {{ isLink: boolean, onClose: () => void }} props */
function KeyDialog({ isLink, onClose }) {
  const form = useForm({ name: "", role: "viewer", days: "365", ...limitValues() });
  const [made, show] = useState(/** @type {ComponentChildren} */ (null));
  /** @param {Values} values */
  async function onSubmit({ name, role, days, ...values }) {
    const locations = readLimit(values);
    if (isLink) {
      return show(
        h(SharedLink, { link: await call("POST", "/keys/links", { body: { name, role, locations } }), onClose }),
      );
    }
    const { secret } = await call("POST", "/keys", { body: { name, role, locations, days } });
    show(
      h(
        "div",
        { class: "stack" },
        h("p", null, t("secret_text")),
        h("p", { class: "secret" }, secret),
        h("div", { class: "buttons" }, h("button", { type: "button", onClick: onClose }, ui("close"))),
      ),
    );
  }
  return h(
    Dialog,
    { title: t(isLink ? "add_link" : "add_key"), onClose },
    made ??
      h(
        Form,
        { form, submit: t("create"), onSubmit, onCancel: onClose },
        h(Field, { name: "name", label: t(isLink ? "name" : "program"), required: true, maxLength: 60 }),
        roleField(form.values.role, [], isLink ? [] : session()?.key_roles),
        limitFields(form.values),
        !isLink && h(Field, { name: "days", label: t("days"), kind: "whole", required: true, min: 1, max: 3650 }),
      ),
  );
}
