// Who uses the page, what they may do, and the shop's settings. Both are remembered for a start without the server.

import { call, hooks, Refused, Unanswered } from "./api.js";
import { noteDeviceDoubt } from "./device-doubt.js";
import { useEffect, useState } from "./preact.js";
import { isOtherStore, mayRemember } from "./store-id.js";

/** @import { Operation, Schema } from "./schema.js" */
/** @typedef {{ session: Schema<"Session"> | null, shop: Schema<"Shop"> | null, mustSignIn: boolean, isLocked: boolean }} State */

export const STORAGE_KEY = "store-manager.session";

/** @type {State} */
let state = { ...recall(), mustSignIn: false, isLocked: false };

/** @type {Set<(state: State) => void>} */
const listeners = new Set();

hooks.signedOut = ({ isRefusal }) => {
  if (isRefusal && state.session && !state.isLocked && !state.mustSignIn) {
    noteDeviceDoubt(true);
  }
  update({ mustSignIn: true });
};

export const session = () => state.session;
export const shop = () => state.shop;
export const mustSignIn = () => state.mustSignIn;

/** Tell whether a till sells although nobody is signed in. The session is then a stand-in, which is never remembered. */
export const isLocked = () => state.isLocked;

/** Let this page sell under no name, and do nothing else. @param {string[]} locations */
export function sellLocked(locations) {
  const nobody = { name: null, role: null, staff_id: null, device_id: null, ends_at: null, roles: [], key_roles: [] };
  update({ session: { ...nobody, operations: ["make_sale"], locations }, isLocked: true, mustSignIn: false });
}

/** Ask for a sign-in, without waiting for the server to demand one. */
export const forgetSession = () => update({ session: null, isLocked: false, mustSignIn: true });

/** Tell whether the caller may use an operation, by its name in Swagger. @param {Operation} operation */
export const may = (operation) => state.session?.operations.includes(operation) ?? false;

/** Note that the server has refused an operation, which the role may have lost since the sign-in. @param {string} operation */
export function forgetOperation(operation) {
  if (state.session) {
    update({ session: { ...state.session, operations: state.session.operations.filter((one) => one !== operation) } });
  }
}

/** Ask who is signed in. Without an answer, the remembered session stays. */
export async function loadSession() {
  try {
    update({ session: await call("GET", "/session", { quiet: true }), mustSignIn: false, isLocked: false });
    if (state.session?.staff_id) {
      noteDeviceDoubt(false);
    }
  } catch (error) {
    if (error instanceof Refused) {
      // A server without its database refuses too, but it can't check a PIN.
      update(state.isLocked ? {} : { session: null, mustSignIn: true });
    } else if (!(error instanceof Unanswered)) {
      throw error;
    }
  }
  if (state.session && (!state.shop || isOtherStore())) {
    await loadShop();
  }
}

/** Read the shop's settings. Without an answer, the remembered ones stay. */
export async function loadShop() {
  try {
    update({ shop: await call("GET", "/shop", { quiet: true }) });
  } catch (error) {
    if (!(error instanceof Refused || error instanceof Unanswered)) {
      throw error;
    }
  }
}

/** Return the session and the shop, and draw the component again when they change. */
export function useSession() {
  const [, setState] = useState(state);
  useEffect(() => {
    listeners.add(setState);
    setState(state);
    return () => void listeners.delete(setState);
  }, []);
  return state;
}

/** @param {Partial<State>} changes */
function update(changes) {
  state = { ...state, ...changes };
  try {
    if (mayRemember()) {
      const stored = { session: state.isLocked ? null : state.session, shop: state.shop, hasEnded: state.mustSignIn };
      localStorage.setItem(STORAGE_KEY, JSON.stringify(stored));
    }
  } catch {
    // Without storage, the page works while the server answers.
  }
  for (const listener of listeners) {
    listener(state);
  }
}

/** Tell whether a tab of this browser has learnt that the session has ended. */
export const hasEndedInBrowser = () => Boolean(readStored().hasEnded);

/** A session that has ended does not come back by a start without the server. */
function recall() {
  const { session = null, shop = null, hasEnded } = readStored();
  return { session: hasEnded ? null : session, shop };
}

/** @returns {Partial<State> & {hasEnded?: boolean}} */
function readStored() {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}");
  } catch {
    return {};
  }
}
