// Who uses the page, what they may do, and the shop's settings. Both are remembered for a start without the server.

import { call, hooks, Refused, Unanswered } from "./api.js";
import { useEffect, useState } from "./preact.js";
import { isOtherStore, mayRemember } from "./store-id.js";

/** @import { Operation, Schema } from "./schema.js" */
/** @typedef {{ session: Schema<"Session"> | null, shop: Schema<"Shop"> | null, mustSignIn: boolean, isLocked: boolean }} State */

export const STORAGE_KEY = "store-manager.session";

/** @type {State} */
let state = { session: null, shop: null, ...recall(), mustSignIn: false, isLocked: false };

/** @type {Set<(state: State) => void>} */
const listeners = new Set();

hooks.signedOut = () => update({ mustSignIn: true });

export const session = () => state.session;
export const shop = () => state.shop;
export const mustSignIn = () => state.mustSignIn;

/** Tell whether a till sells although nobody is signed in. The session is then a stand-in, which is never remembered. */
export const isLocked = () => state.isLocked;

/** Let this page sell under no name, and do nothing else. @param {string[]} locations */
export function sellLocked(locations) {
  const nobody = { name: null, role: null, staff_id: null, ends_at: null, roles: [], key_roles: [] };
  update({ session: { ...nobody, operations: ["make_sale"], locations }, isLocked: true, mustSignIn: false });
}

/** Ask for a sign-in, without waiting for the server to demand one. */
export const forgetSession = () => update({ session: null, isLocked: false, mustSignIn: true });

/** Tell whether the caller may use an operation, by its name in Swagger. @param {Operation} operation */
export const may = (operation) => state.session?.operations.includes(operation) ?? false;

/** Ask who is signed in. Without an answer, the remembered session stays. */
export async function loadSession() {
  try {
    update({ session: await call("GET", "/session", { quiet: true }), mustSignIn: false, isLocked: false });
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
      localStorage.setItem(
        STORAGE_KEY,
        JSON.stringify({ session: state.isLocked ? null : state.session, shop: state.shop }),
      );
    }
  } catch {
    // Without storage, the page works while the server answers.
  }
  for (const listener of listeners) {
    listener(state);
  }
}

/** @returns {Partial<State>} */
function recall() {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}");
  } catch {
    return {};
  }
}
