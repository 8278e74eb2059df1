// Makes a till of the browser in which an owner has used a link: the owner's PIN, the enrolment, the recovery code.
//
// The link's session lasts until the sign-in by PIN. After a failure, the steps that are done are not repeated.

import { call } from "../ui/api.js";
import { Field, Form, useForm } from "../ui/form.js";
import { loaded, useLoad } from "../ui/loading.js";
import { Notice } from "../ui/notice.js";
import { h, useRef, useState } from "../ui/preact.js";
import { pageUrl } from "../ui/routes.js";
import { texts } from "../ui/texts.js";
import { Entrance, findDevice, signIn } from "./entrance.js";
import { newPinFields, readNewPin } from "./pins.js";
import { RecoveryCode } from "./recovery-code.js";

/** @import { Schema } from "../ui/api.js" */
/** @import { Values } from "../ui/form.js" */

const t = texts("session");

export const goToNewTill = () => location.assign(`${pageUrl("/counter")}#/device`);

export const listStaff = async () => (await call("GET", "/staff")).staff;

/** @param {Schema<"StaffMember">[]} staff */
const ownersIn = (staff) => staff.filter(({ role, locations }) => role === "owner" && !locations?.length);

/** A new store has no owner yet, and a restore removes all PINs. @param {Schema<"StaffMember">[]} staff */
export const lacksOwnerPin = (staff) => !ownersIn(staff).some((owner) => owner.has_pin);

export const deviceField = () =>
  h(Field, { name: "device", label: t("device_name"), hint: t("device_name_hint"), required: true, maxLength: 60 });

/** Enrol this browser, unless it is enrolled. @param {string} name */
export async function enrolThisDevice(name) {
  if (!(await findDevice())) {
    const link = await call("POST", "/devices", { body: { name }, quiet: true });
    await call("POST", "/session/device", { body: { code: link.url.split("#device=")[1] } });
  }
}

export function SetUp() {
  return loaded(useLoad(listStaff, []), (staff) => h(lacksOwnerPin(staff) ? OwnerAndDevice : Device, { staff }));
}

function Device() {
  const form = useForm({ device: "" });
  const [isEnrolled, setEnrolled] = useState(false);
  /** @param {Values} values */
  const onSubmit = ({ device }) => enrolThisDevice(device).then(() => setEnrolled(true));
  return isEnrolled
    ? h(Entrance, { onSignedIn: goToNewTill })
    : h(Form, { form, submit: t("continue"), onSubmit }, deviceField());
}

/** @param {{ staff: Schema<"StaffMember">[] }} props */
function OwnerAndDevice({ staff }) {
  const owners = ownersIn(staff);
  const form = useForm({ owner: owners[0]?.staff_id, name: "", new_pin: "", repeated: "", device: t("first_till") });
  const addedId = useRef("");
  const [code, setCode] = useState("");
  /** @param {Values} values */
  async function onSubmit(values) {
    const pin = readNewPin(form, values);
    if (!pin) {
      return;
    }
    await enrolThisDevice(values.device);
    const staff_id = values.owner ?? addedId.current;
    if (staff_id) {
      await call("PATCH", "/staff/{staff_id}", { path: { staff_id }, body: { pin } });
    } else {
      addedId.current = (await call("POST", "/staff", { body: { name: values.name, role: "owner", pin } })).staff_id;
    }
    await signIn(staff_id || addedId.current, pin);
    setCode((await call("POST", "/session/recovery-code", { body: { pin } })).recovery_code);
  }
  if (code) {
    return [
      staff.filter((one) => !one.has_pin).length > 1 && h(Notice, { kind: "warn" }, t("others_need_pins")),
      h(RecoveryCode, { code, onDone: goToNewTill }),
    ];
  }
  const options = owners.map(({ staff_id, name }) => [staff_id, name]);
  return h(
    Form,
    { form, submit: t("continue"), onSubmit },
    h("p", null, t(owners.length > 0 ? "set_up_again_text" : "set_up_text")),
    owners.length > 0
      ? h(Field, { name: "owner", label: t("your_name"), kind: "select", required: true, options })
      : h(Field, { name: "name", label: t("your_name"), required: true, maxLength: 60 }),
    newPinFields(t("your_pin")),
    deviceField(),
  );
}
