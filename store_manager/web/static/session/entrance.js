// How people sign in on this browser: by PIN if it is enrolled.

import { CameraPicture, hasCamera } from "../shared/camera.js";
import { call, countSessionChange, Refused, Unanswered } from "../ui/api.js";
import { noteDeviceDoubt } from "../ui/device-doubt.js";
import { explain } from "../ui/errors.js";
import { Field, Form, useForm } from "../ui/form.js";
import { loaded, useLoad } from "../ui/loading.js";
import { h, useState } from "../ui/preact.js";
import { pageUrl } from "../ui/routes.js";
import { loadSession, may } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { PinPrompt } from "./pins.js";

/** @import { ComponentChildren, ComponentType } from "../ui/preact.js" */

const t = texts("session");

const CODE_LENGTH = 12;

export const entranceHooks = {
  /** Set by a till, which offers something else while no PIN can be checked. @type {ComponentType<{ children?: ComponentChildren }> | null} */
  Around: null,
  /** Told when a PIN got no response. @type {() => void} */
  unanswered: () => {},
};

/** As the last look-up of this device found it. */
let isRevokedByRestore = false;

/** Return this browser as a device with its staff, or null if it is not enrolled. @param {string} [operation] */
export async function findDevice(operation) {
  try {
    const device = await call("GET", "/session/device", { query: { may: operation } });
    noteDeviceDoubt(false);
    return device;
  } catch (error) {
    if (error instanceof Refused && error.code === "DEVICE_NOT_ENROLLED") {
      isRevokedByRestore = Boolean(error.problem.restored_at);
      noteDeviceDoubt(true);
      return null;
    }
    // The server refuses a revoked device from its memory, before it needs its database for the staff.
    if (error instanceof Unanswered && error.code === "DATABASE_UNAVAILABLE") {
      noteDeviceDoubt(false);
    }
    throw error;
  }
}

/** Read who is signed in now, and tell the page by the event `store:session`. */
export async function noteSessionChange() {
  countSessionChange();
  await loadSession();
  dispatchEvent(new Event("store:session"));
}

/** Sign in by PIN. @param {string} staffId @param {string} pin */
export async function signIn(staffId, pin) {
  await call("POST", "/session/pin", { body: { staff_id: staffId, pin } });
  await noteSessionChange();
}

/** @param {string} secret What follows # in a link. */
export const isEnrolment = (secret) => secret.startsWith("device=");

/** Enrol this browser or sign it in, whichever the link is for. @param {string} secret What follows # in the link. */
export async function redeemLink(secret) {
  const body = { code: secret.replace("device=", "") };
  await (isEnrolment(secret) ? call("POST", "/session/device", { body }) : call("POST", "/session", { body }));
  await noteSessionChange();
}

/** Use a link or its code. A code does not say what it is for. Tell whether it has signed in. @param {string} text */
async function redeemTyped(text) {
  const secret = text.replace(/\s/g, "").replace(/.*#/, "");
  try {
    await redeemLink(isEnrolment(secret) ? secret : `device=${secret}`);
    return false;
  } catch (error) {
    if (isEnrolment(secret) || !(error instanceof Refused)) {
      throw error;
    }
    await redeemLink(secret);
    return true;
  }
}

/** An app on the home screen has no address bar, and links and QR codes open elsewhere. @param {{ onEnrolled: () => unknown }} props */
function CodeForm({ onEnrolled }) {
  const form = useForm({ code: "" });
  const [isScanning, setScanning] = useState(false);
  /** @param {import("../ui/form.js").Values} values */
  async function onSubmit({ code }) {
    if (!code.includes("#") && code.replace(/[^a-z\d]/gi, "").length !== CODE_LENGTH) {
      return form.fail("code", t("not_a_code"));
    }
    if ((await redeemTyped(code)) && may("create_device")) {
      return location.assign(`${pageUrl("/sign-in")}#set-up`);
    }
    await onEnrolled();
  }
  /** @param {string} reason */
  const onRefused = (reason) => form.fail("code", reason);
  /** @param {string} code */
  function onCode(code) {
    setScanning(false);
    onSubmit({ code }).catch((error) => onRefused(explain(error)));
  }
  const field = { name: "code", label: t("code"), hint: t("code_hint"), required: true };
  const toggle = { type: /** @type {const} */ ("button"), class: "quiet", onClick: () => setScanning(!isScanning) };
  return h(
    Form,
    { form, submit: t("continue"), onSubmit },
    hasCamera() && h("button", toggle, texts("counter")(isScanning ? "camera_close" : "camera")),
    isScanning && h(CameraPicture, { onCode, onRefused, onClose: () => setScanning(false) }),
    h(Field, { ...field, autocapitalize: "characters", autocorrect: "off", spellcheck: false }),
  );
}

/** The staff to pick from, or what to do on a browser that is not enrolled. @param {{ onSignedIn?: () => void }} props */
export function Entrance(props) {
  const { Around } = entranceHooks;
  return Around ? h(Around, null, h(WaysIn, props)) : h(WaysIn, props);
}

/** @param {{ onSignedIn?: () => void }} props */
function WaysIn({ onSignedIn }) {
  const device = useLoad(findDevice, []);
  /** @param {string} staffId @param {string} pin */
  async function onPin(staffId, pin) {
    try {
      await signIn(staffId, pin);
    } catch (error) {
      if (error instanceof Unanswered) {
        entranceHooks.unanswered();
      } else if (error instanceof Refused && error.code === "DEVICE_NOT_ENROLLED") {
        noteDeviceDoubt(true);
        device.reload();
      }
      throw error;
    }
    onSignedIn?.();
  }
  return h(
    "div",
    { class: "stack" },
    loaded(device, (found) =>
      found?.staff.length
        ? [h("p", null, t("pick_name")), h(PinPrompt, { staff: found.staff, submit: t("sign_in"), onPin })]
        : [
            h("p", null, found ? t("no_staff") : t(isRevokedByRestore ? "restored" : "not_enrolled")),
            !found && h(CodeForm, { onEnrolled: device.reload }),
          ],
    ),
    h("p", { class: "small" }, h("a", { href: `${pageUrl("/sign-in")}#recovery` }, t("use_recovery_code"))),
  );
}
