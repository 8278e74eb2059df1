// How people sign in on this browser: by PIN if it is enrolled.

import { call, Refused } from "../ui/api.js";
import { loaded, useLoad } from "../ui/loading.js";
import { h } from "../ui/preact.js";
import { pageUrl } from "../ui/routes.js";
import { loadSession } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { PinPrompt } from "./pins.js";

const t = texts("session");

/** Return this browser as a device with its staff, or null if it is not enrolled. @param {string} [may] */
export async function findDevice(may) {
  try {
    return await call("GET", "/session/device", { query: { may } });
  } catch (error) {
    if (error instanceof Refused && error.code === "DEVICE_NOT_ENROLLED") {
      return null;
    }
    throw error;
  }
}

/** Read who is signed in now, and tell the page by the event `store:session`. */
export async function noteSessionChange() {
  await loadSession();
  dispatchEvent(new Event("store:session"));
}

/** Sign in by PIN. @param {string} staffId @param {string} pin */
export async function signIn(staffId, pin) {
  await call("POST", "/session/pin", { body: { staff_id: staffId, pin } });
  await noteSessionChange();
}

/** The staff to pick from, or what to do on a browser that is not enrolled. @param {{ onSignedIn?: () => void }} props */
export function Entrance({ onSignedIn }) {
  const device = useLoad(findDevice, []);
  /** @param {string} staffId @param {string} pin */
  async function onPin(staffId, pin) {
    await signIn(staffId, pin);
    onSignedIn?.();
  }
  return h(
    "div",
    { class: "stack" },
    loaded(device, (found) =>
      found?.staff.length
        ? [h("p", null, t("pick_name")), h(PinPrompt, { staff: found.staff, submit: t("sign_in"), onPin })]
        : h("p", null, t(found ? "no_staff" : "not_enrolled")),
    ),
    h("p", { class: "small" }, h("a", { href: `${pageUrl("/sign-in")}#recovery` }, t("use_recovery_code"))),
  );
}
