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
import { Entrance, isEnrolment, noteSessionChange, redeemLink, signIn } from "./entrance.js";
import { newPinFields, readNewPin, roleName } from "./pins.js";
import { RecoveryCode } from "./recovery-code.js";
import { deviceField, enrolThisDevice, goToNewTill, lacksOwnerPin, listStaff, SetUp } from "./set-up.js";
import { signOut } from "./who.js";

/** @import { Schema } from "../ui/api.js" */
/** @import { Values } from "../ui/form.js" */
/** @import { ComponentChildren } from "../ui/preact.js" */

const t = texts("session");
const ui = texts("ui");

/** What follows # in the address. The secret of a link leaves the address at once, and with it the history. */
const asked = location.hash.slice(1);
const isStep = asked === "recovery" || asked === "set-up";
if (!isStep) {
  history.replaceState(null, "", location.pathname + location.search);
}
addEventListener("hashchange", () => location.reload());

const goToOffice = () => location.assign(pageUrl("/office"));
const goToTill = () => (isEnrolment(asked) ? goToNewTill() : location.assign(pageUrl("/counter")));
const goToWork = () => (may("make_sale") ? goToTill() : goToOffice());

/** @param {string} title @param {...ComponentChildren} content */
const card = (title, ...content) =>
  h("main", { id: "main", class: "entrance card stack" }, h(Heading, { title }), ...content);

function SignInPage() {
  const { session, mustSignIn } = useSession();
  const [step, setStep] = useState(isStep ? asked : asked && "link");
  const isOpen = session?.name === null && !mustSignIn;
  // The first owner's steps go on after they have closed the store.
  useEffect(() => setStep((present) => present || (isOpen ? "first-owner" : "")), [isOpen]);
  if (step === "recovery") {
    return h(Recovery, null);
  }
  if (step === "link") {
    return h(Link, { onUsed: setStep });
  }
  if (step === "first-owner" || isOpen) {
    return h(FirstOwner, null);
  }
  if (!session || mustSignIn) {
    return card(t("sign_in"), h(Entrance, { onSignedIn: goToWork }));
  }
  if (step === "set-up" && may("create_device")) {
    const notNow = h("a", { href: pageUrl("/office") }, t("not_now"));
    return card(t("set_up"), h(SetUp, null), session.staff_id === null && h("p", { class: "small" }, notNow));
  }
  return card(
    t("signed_in"),
    h("p", null, t("signed_in_as", { name: session.name, role: roleName(session.role) })),
    h(
      "div",
      { class: "buttons" },
      may("make_sale") && h("a", { class: "button", href: pageUrl("/counter") }, t("to_counter")),
      may("list_products") && h("a", { class: "button quiet", href: pageUrl("/office") }, t("to_office")),
      may("create_device") && !session.staff_id && h("a", { class: "button quiet", href: "#set-up" }, t("set_up")),
      h(Action, { run: signOut, class: "quiet" }, t("sign_out")),
    ),
  );
}

/** A click uses the link, not the visit: programs that preview messages open what they find. @param {{ onUsed: (nextStep: string) => void }} props */
function Link({ onUsed }) {
  const enrols = isEnrolment(asked);
  async function run() {
    await redeemLink(asked);
    // The link is spent, so a failed read must not offer it again.
    const isFirst = !enrols && may("create_device") && (await listStaff().then(lacksOwnerPin, () => false));
    onUsed(isFirst ? "set-up" : "");
  }
  const title = t(enrols ? "enrol" : "sign_in");
  return card(
    title,
    h("p", null, t(enrols ? "enrol_text" : "link_text")),
    h("div", { class: "buttons" }, h(Action, { run }, title)),
  );
}

function FirstOwner() {
  const form = useForm({ name: "", new_pin: "", repeated: "", device: t("first_device") });
  const [made, setMade] = useState(/** @type {Schema<"RecoveryCode"> & { pin: string } | null} */ (null));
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
    await enrolThisDevice(form.values.device);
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
