// The browsers on which PINs work.

import { findDevice, noteSessionChange } from "../../session/entrance.js";
import { ActionMenu } from "../../ui/action-menu.js";
import { call } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { date } from "../../ui/formats.js";
import { list } from "../../ui/list/list.js";
import { useLoad } from "../../ui/loading.js";
import { Action, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { opener, Section } from "../section.js";
import { SharedLink } from "./link.js";

/** @import { Schema } from "../../ui/api.js" */
/** @import { Values } from "../../ui/form.js" */

const t = texts("staff");
const signing = texts("session");

export function Devices() {
  const found = useLoad(async () => {
    const [{ devices }, own] = await Promise.all([call("GET", "/devices"), findDevice()]);
    return { devices, ownId: own?.device_id };
  }, []);
  const [adding, setAdding] = useState(/** @type {"" | "this" | "other"} */ (""));
  function onClose() {
    setAdding("");
    found.reload();
  }
  /** @param {Schema<"Device">} device @param {boolean} isOwn */
  async function revoke({ device_id, name }, isOwn) {
    const text = t(isOwn ? "revoke_own_text" : "revoke_device_text");
    if (await confirm({ title: t("revoke_what", { name }), text, action: t("revoke"), isDanger: true })) {
      await call("DELETE", "/devices/{device_id}", { path: { device_id } });
      notify(t("revoked", { name }));
      await noteSessionChange();
      await found.reload();
    }
  }
  /** @param {Schema<"Device">} device */
  const isOwnDevice = (device) => device.device_id === found.data?.ownId;
  /** @param {Schema<"Device">} device */
  const menu = (device) =>
    h(
      ActionMenu,
      { name: texts("list")("actions_of", { name: device.name }) },
      h(
        Action,
        {
          run: () => revoke(device, isOwnDevice(device)),
          class: "danger",
          "aria-label": `${t("revoke")} ${device.name}`,
        },
        t("revoke"),
      ),
    );
  const buttons = [
    found.data && !found.data.ownId && opener(signing("enrol"), () => setAdding("this")),
    opener(t("enrol_other"), () => setAdding("other")),
  ];
  return h(
    Section,
    { title: t("devices"), note: t("devices_text"), buttons },
    list({
      label: t("devices"),
      rows: { ...found, data: found.data?.devices },
      keyOf: (device) => device.device_id,
      empty: h("p", { class: "soft" }, t("no_devices")),
      columns: [
        {
          title: t("name"),
          isLong: true,
          cell: (device) => device.name,
          note: (device) => isOwnDevice(device) && t("this_device"),
        },
        {
          title: t("status"),
          place: "note",
          cell: (device) =>
            device.is_enrolled ? t("enrolled_on", { day: date(device.created_at) }) : t("link_unused"),
        },
        { title: texts("list")("actions"), place: "action", cell: menu },
      ],
    }),
    adding && h(DeviceDialog, { isThis: adding === "this", onClose }),
  );
}

/** @param {{ isThis: boolean, onClose: () => void }} props */
function DeviceDialog({ isThis, onClose }) {
  const form = useForm({ name: "" });
  const [link, setLink] = useState(/** @type {Schema<"DeviceLink"> | null} */ (null));
  /** @param {Values} values */
  async function onSubmit({ name }) {
    const made = await call("POST", "/devices", { body: { name } });
    if (!isThis) {
      return setLink(made);
    }
    await call("POST", "/session/device", { body: { code: made.url.split("#device=")[1] } });
    notify(t("enrolled"));
    onClose();
  }
  const field = { name: "name", label: t("device_name"), hint: signing("device_name_hint"), required: true };
  return h(
    Dialog,
    { title: isThis ? signing("enrol") : t("enrol_other"), onClose },
    link
      ? h(SharedLink, { link, onClose })
      : h(
          Form,
          { form, submit: signing("continue"), onSubmit, onCancel: onClose },
          h(Field, { ...field, maxLength: 60 }),
        ),
  );
}
