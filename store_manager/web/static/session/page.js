// The page /sign-in: use a link, sign in by PIN, make the first owner, or recover an owner's access.

import { call } from "../ui/api.js";
import { Field, Form, useForm } from "../ui/form.js";
import { start } from "../ui/frame.js";
import { Heading } from "../ui/heading.js";
import { Action } from "../ui/notice.js";
import { h, useEffect, useState } from "../ui/preact.js";
import { pageUrl } from "../ui/routes.js";
import { may, useSession } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { Entrance, noteSessionChange, signIn } from "./entrance.js";
import { newPinFields, readNewPin, roleName } from "./pins.js";
import { RecoveryCode } from "./recovery-code.js";
import { signOut } from "./who.js";

/** @import { Schema } from "../ui/api.js" */
/** @import { Values } from "../ui/form.js" */
/** @import { ComponentChildren } from "../ui/preact.js" */

const t = texts("session");
const ui = texts("ui");

/** What follows # in the address. The secret of a link leaves the address at once, and with it the history. */
const asked = location.hash.slice(1);
if (asked !== "recovery") {
  history.replaceState(null, "", location.pathname + location.search);
}
addEventListener("hashchange", () => location.reload());

const goToWork = () => location.assign(pageUrl(may("make_sale") ? "/counter" : "/office"));
const goToOffice = () => location.assign(pageUrl("/office"));

/** @param {string} title @param {...ComponentChildren} content */
const card = (title, ...content) =>
  h("main", { id: "main", class: "entrance card stack" }, h(Heading, { title }), ...content);

function SignInPage() {
  const { session, mustSignIn } = useSession();
  const [step, setStep] = useState(asked === "recovery" ? asked : asked && "link");
  const isOpen = session?.name === null && !mustSignIn;
  // The first owner's steps go on after they have closed the store.
  useEffect(() => setStep((present) => present || (isOpen ? "first-owner" : "")), [isOpen]);
  if (step === "recovery") {
    return h(Recovery, null);
  }
  if (step === "link") {
    return h(Link, { onUsed: () => setStep("") });
  }
  if (step === "first-owner" || isOpen) {
    return h(FirstOwner, null);
  }
  if (!session || mustSignIn) {
    return card(t("sign_in"), h(Entrance, { onSignedIn: goToWork }));
  }
  return card(
    t("signed_in"),
    h("p", null, t("signed_in_as", { name: session.name, role: roleName(session.role) })),
    h(
      "div",
      { class: "buttons" },
      may("make_sale") && h("a", { class: "button", href: pageUrl("/counter") }, t("to_counter")),
      may("list_products") && h("a", { class: "button quiet", href: pageUrl("/office") }, t("to_office")),
      h(Action, { run: signOut, class: "quiet" }, t("sign_out")),
    ),
  );
}

/** A click uses the link, not the visit: programs that preview messages open what they find. @param {{ onUsed: () => void }} props */
function Link({ onUsed }) {
  const enrols = asked.startsWith("device=");
  async function run() {
    const body = { code: asked.replace("device=", "") };
    await (enrols ? call("POST", "/session/device", { body }) : call("POST", "/session", { body }));
    await noteSessionChange();
    onUsed();
  }
  const title = t(enrols ? "enrol" : "sign_in");
  return card(
    title,
    h("p", null, t(enrols ? "enrol_text" : "link_text")),
    h("div", { class: "buttons" }, h(Action, { run }, title)),
  );
}

const deviceField = () =>
  h(Field, { name: "device", label: t("device_name"), hint: t("device_name_hint"), required: true, maxLength: 60 });

function FirstOwner() {
  const form = useForm({ name: "", new_pin: "", repeated: "", device: t("first_device") });
  const [made, setMade] = useState(/** @type {Schema<"RecoveryCode"> & { pin: string } | null} */ (null));
  const [isEnrolled, setEnrolled] = useState(false);
  /** @param {Values} values */
  async function onSubmit(values) {
    const pin = readNewPin(form, values);
    if (pin) {
      setMade({ ...(await call("POST", "/staff/first-owner", { body: { name: values.name, pin } })), pin });
    }
  }
  if (!made) {
    return card(
      t("first_owner"),
      h("p", null, t("first_owner_text")),
      h(
        Form,
        { form, submit: t("continue"), onSubmit },
        h(Field, { name: "name", label: t("your_name"), required: true, maxLength: 60 }),
        newPinFields(t("your_pin")),
        deviceField(),
      ),
      h("p", { class: "small" }, h("a", { href: pageUrl("/office") }, t("not_now"))),
    );
  }
  // The store closes only now that the owner has the code: no lost response can lock them out.
  const closeStore = async () => {
    if (!isEnrolled) {
      const link = await call("POST", "/devices", { body: { name: form.values.device }, quiet: true });
      await call("POST", "/session/device", { body: { code: link.url.split("#device=")[1] } });
      setEnrolled(true);
    }
    await signIn(made.staff_id, made.pin);
    goToOffice();
  };
  return card(t("recovery_code"), h(RecoveryCode, { code: made.recovery_code, onDone: closeStore }));
}

function Recovery() {
  const form = useForm({ code: "", new_pin: "", repeated: "", device: "" });
  const [newCode, setNewCode] = useState("");
  /** @param {Values} values */
  async function onSubmit(values) {
    const pin = readNewPin(form, values);
    if (pin) {
      await call("POST", "/session/recovery", { body: { code: values.code, pin, device: values.device } });
      await noteSessionChange();
      setNewCode((await call("POST", "/session/recovery-code", { body: { pin } })).recovery_code);
    }
  }
  if (newCode) {
    return card(t("new_recovery_code"), h(RecoveryCode, { code: newCode, onDone: goToOffice }));
  }
  return card(
    t("recovery"),
    h("p", null, t("recovery_text")),
    h(
      Form,
      { form, submit: ui("sign_in"), onSubmit, onCancel: () => location.assign(pageUrl("/sign-in")) },
      h(Field, { name: "code", label: t("recovery_code"), required: true, maxLength: 100, spellcheck: false }),
      newPinFields(),
      deviceField(),
    ),
    h("p", { class: "soft small" }, t("no_recovery_code")),
  );
}

start("sign-in", SignInPage);
