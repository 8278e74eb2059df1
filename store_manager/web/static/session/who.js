// Who is signed in, in the bar: switch, lock, change the PIN. It asks for a sign-in over the page, so no input is lost.

import { call, hooks, Unanswered } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { Form, useForm } from "../ui/form.js";
import { loaded, useLoad } from "../ui/loading.js";
import { Action, Notice, notify } from "../ui/notice.js";
import { Fragment, h, useEffect, useRef, useState } from "../ui/preact.js";
import {
  session as currentSession,
  mustSignIn as hasEndedHere,
  hasEndedInBrowser,
  isLocked,
  STORAGE_KEY,
  useSession,
} from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { Approvals } from "./approval.js";
import { Entrance, findDevice, noteSessionChange, signIn } from "./entrance.js";
import { newPinFields, PinPrompt, pinField, readNewPin, roleName, tryPin } from "./pins.js";

/** @import { Schema } from "../ui/api.js" */
/** @import { Values } from "../ui/form.js" */

const t = texts("session");
const ui = texts("ui");

// All tabs share one cookie, so each has to follow a switch that another one has made.
addEventListener("storage", ({ key, newValue }) => {
  if (key !== STORAGE_KEY) {
    return;
  }
  const own = isLocked() ? null : currentSession();
  const hasEnded = hasEndedInBrowser();
  const isRenewed = own && !hasEnded && hasEndedHere();
  if (own && hasEnded && !hasEndedHere()) {
    hooks.signedOut({ isRefusal: false }); // the server may be out of reach by now
  }
  if (isRenewed || JSON.parse(newValue ?? "{}").session?.name !== own?.name) {
    noteSessionChange();
  }
});

/** End the session of this browser. */
export async function signOut() {
  await call("DELETE", "/session");
  await noteSessionChange();
}

export function Who() {
  const { session, mustSignIn } = useSession();
  const [shown, show] = useState(/** @type {"" | "account" | "pin" | "sign-in"} */ (""));
  const waitingCalls = useRef(/** @type {((isSignedIn: boolean) => void)[]} */ ([])).current;
  hooks.signIn = async () => {
    if (!currentSession() || isLocked()) {
      return false;
    }
    show("sign-in");
    return new Promise((answer) => waitingCalls.push(answer));
  };
  function close(isSignedIn = false) {
    show("");
    for (const answer of waitingCalls.splice(0)) {
      answer(isSignedIn);
    }
  }
  const hasEnded = mustSignIn && Boolean(session) && !isLocked();
  useEffect(() => (hasEnded ? show("sign-in") : close(Boolean(session))), [hasEnded]);
  if (isLocked()) {
    return h("strong", { class: "who" }, texts("waiting")("locked"));
  }
  if (!session || !(session.name || mustSignIn)) {
    return null;
  }
  const onClose = () => close();
  return h(
    Fragment,
    null,
    h(
      "button",
      {
        type: "button",
        class: mustSignIn ? "who" : "who quiet",
        "aria-haspopup": "dialog",
        onClick: () => show(mustSignIn ? "sign-in" : "account"),
      },
      mustSignIn ? t("sign_in") : session.name,
    ),
    shown === "account" && h(AccountDialog, { session, onClose, onChangePin: () => show("pin") }),
    shown === "pin" && h(ChangePinDialog, { onClose }),
    shown === "sign-in" &&
      h(
        Dialog,
        { title: t("session_ended"), onClose },
        h(Entrance, null),
        h("div", { class: "buttons apart" }, closeButton(onClose)),
      ),
    h(Approvals, null),
  );
}

/** @param {() => void} onClick */
const closeButton = (onClick) => h("button", { type: "button", class: "quiet", onClick }, ui("close"));

/** @param {{ session: Schema<"Session">, onClose: () => void, onChangePin: () => void }} props */
function AccountDialog({ session, onClose, onChangePin }) {
  const device = useLoad(findDevice, []);
  const others = device.data?.staff.filter((person) => person.staff_id !== session.staff_id) ?? [];
  /** @param {string} staffId @param {string} pin */
  async function onPin(staffId, pin) {
    await signIn(staffId, pin);
    onClose();
    notify(t("welcome", { name: currentSession()?.name }));
  }
  return h(
    Dialog,
    { title: `${session.name} · ${roleName(session.role)}`, onClose },
    h(
      "div",
      { class: "stack" },
      device.error instanceof Unanswered
        ? h(Notice, { kind: "warn" }, t("offline"))
        : loaded(
            device,
            () =>
              others.length > 0 && [
                h("p", null, t("switch_to")),
                h(PinPrompt, { staff: others, submit: t("sign_in"), onPin }),
              ],
          ),
      h(
        "div",
        { class: "buttons apart" },
        h(Action, { run: () => signOut().then(onClose), class: "quiet" }, t(session.staff_id ? "lock" : "sign_out")),
        session.staff_id && h("button", { type: "button", class: "quiet", onClick: onChangePin }, t("change_pin")),
        closeButton(onClose),
      ),
    ),
  );
}

/** @param {{ onClose: () => void }} props */
function ChangePinDialog({ onClose }) {
  const form = useForm({ pin: "", new_pin: "", repeated: "" });
  /** @param {Values} values */
  async function onSubmit(values) {
    const newPin = readNewPin(form, values);
    if (newPin) {
      await tryPin(form, values.pin, async (pin) => {
        await call("PUT", "/session/pin", { body: { pin, new_pin: newPin } });
        onClose();
        notify(t("pin_changed"));
      });
    }
  }
  return h(
    Dialog,
    { title: t("change_pin"), onClose },
    h(
      Form,
      { form, submit: ui("save"), onSubmit, onCancel: onClose, keypad: "whole" },
      pinField("pin", t("old_pin")),
      newPinFields(),
    ),
  );
}
