// Lets a till sell while nobody is signed in and no PIN can be checked (ADR 023).
//
// Invariant: the mode begins only by a tap while the server is away, and ends when the server could check a PIN again.
// It guards what the page shows. What a sender claims about a sale, the server flags.

import { findDevice } from "../../session/entrance.js";
import { hooks, serverNow } from "../../ui/api.js";
import { forgetSession, isLocked, loadSession, may, mustSignIn, sellLocked, session, shop } from "../../ui/session.js";

/** @typedef {{locations: string[]}} SetUp The limit of the last person who could sell here, which may decide the till. */

export class Lock {
  #name;
  #till;

  /** @param {string} name Where `localStorage` notes that this device is a till. @param {import("../till.js").Till} till */
  constructor(name, till) {
    this.#name = name;
    this.#till = till;
  }

  /** @returns {SetUp | null} */
  get #setUp() {
    return shop() && this.#till.copy.hasAllProducts ? JSON.parse(localStorage.getItem(this.#name) ?? "null") : null;
  }

  get isSetUp() {
    return this.#setUp !== null;
  }

  get maySell() {
    return !this.#till.connection.isOnline && this.isSetUp;
  }

  /** Note that somebody who has signed in by PIN can sell here. */
  noteSetUp() {
    const { staff_id, locations = [] } = session() ?? {};
    if (staff_id && !mustSignIn() && may("make_sale") && (this.#till.code || !shop()?.tills.length)) {
      const text = JSON.stringify({ locations });
      if (localStorage.getItem(this.#name) !== text) {
        localStorage.setItem(this.#name, text);
      }
    }
  }

  get #hasEnded() {
    const endsAt = session()?.ends_at;
    return mustSignIn() || Boolean(endsAt && Date.parse(endsAt) <= serverNow());
  }

  /** Begin at the PIN screen, unless the remembered session still lasts. */
  open() {
    if (this.#setUp && (!session() || this.#hasEnded)) {
      forgetSession();
    }
    const { signedOut } = hooks;
    hooks.signedOut = () => {
      // A server that ends the session is back. Until the till knows this, `closeIfEnded` would close the clerk's view.
      if (session() && !isLocked() && !mustSignIn()) {
        this.#till.connection.noteReturn();
      }
      signedOut();
    };
  }

  /** End a session that is over while the server can't say so. A customer who is paying is served first. */
  closeIfEnded() {
    const { cart } = this.#till;
    if (session() && !isLocked() && this.#hasEnded && !cart.isPaying && !cart.isHeld && this.maySell) {
      forgetSession();
    }
  }

  async sell() {
    await this.#till.hidePrivateSale();
    const setUp = this.#setUp;
    if (setUp && this.maySell) {
      sellLocked(setUp.locations);
    }
  }

  /** Find out whether the server could check a PIN. It reads the staff for this, so it needs its database. */
  async askServer() {
    const { connection } = this.#till;
    const wasAway = isLocked() || (!connection.isOnline && !session());
    const { result: device } = await connection.attempt(findDevice());
    if (device === null) {
      localStorage.removeItem(this.#name); // an owner has revoked it
    }
    if (connection.isOnline && wasAway) {
      if (isLocked()) {
        forgetSession();
      }
      await loadSession();
    }
  }
}
