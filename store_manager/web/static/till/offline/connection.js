// Whether the server responds, as the till's last request found it.

import { call, Refused, serverNow, Unanswered } from "../../ui/api.js";

/** As long as the server gives a request by default. */
const TIMEOUT_MS = 10_000;
const FIRST_READ_MS = 4000;

/** The time by the server's clock, on which sale prices and tax rates depend. */
export const now = () => new Date(serverNow());

export class Connection {
  isOnline = true;
  #onChange;
  #returns = 0;

  /** @param {() => void} onChange */
  constructor(onChange) {
    this.#onChange = onChange;
  }

  /**
   * Return the result of a request or its refusal. Neither means that there was no response.
   * @template T
   * @param {Promise<T>} request
   * @returns {Promise<{result?: T, refusal?: Refused}>}
   */
  async attempt(request) {
    const returnsBefore = this.#returns;
    const outcome = await request.then(
      (result) => ({ result }),
      (error) => {
        if (error instanceof Unanswered) {
          return null;
        }
        if (error instanceof Refused) {
          return { refusal: error };
        }
        throw error;
      },
    );
    if (outcome || this.#returns === returnsBefore) {
      this.#setOnline(Boolean(outcome));
    }
    return outcome ?? {};
  }

  /** Note that the server responds. Earlier requests that still time out no longer count. */
  noteReturn() {
    this.#returns++;
    this.#setOnline(true);
  }

  /** @param {boolean} isOnline */
  #setOnline(isOnline) {
    if (this.isOnline !== isOnline) {
      this.isOnline = isOnline;
      this.#onChange();
    }
  }

  /**
   * Like `attempt`, for a read that the clerk waits for. One lost request does not yet mean that the server is away.
   * @template T
   * @param {(options: {quiet: boolean, timeoutMs: number}) => Promise<T>} send
   */
  read(send) {
    const again = (/** @type {unknown} */ error) =>
      error instanceof Unanswered ? send({ quiet: true, timeoutMs: TIMEOUT_MS }) : Promise.reject(error);
    return this.attempt(send({ quiet: true, timeoutMs: FIRST_READ_MS }).catch(again));
  }

  /** Send a request of the outbox. Each of them returns an order. @type {import("./outbox.js").Post} */
  post = async (path, body, key, headers) => {
    const options = { body: /** @type {never} */ (body), key, headers, quiet: true, timeoutMs: TIMEOUT_MS };
    const request = call("POST", /** @type {"/sales"} */ (path), options).catch((error) =>
      error instanceof Unanswered && error.code === "INTERNAL_ERROR" ? null : Promise.reject(error),
    );
    const { result, refusal } = await this.attempt(request);
    return result ? { order: { ...result, total: result.total ?? "" } } : { refusal, hasFailed: result === null };
  };
}
