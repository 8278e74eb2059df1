// What the page tells people: notices, empty states, passing messages, and a button that reports its failure.

import { explain } from "./errors.js";
import { Fragment, h, useEffect, useRef, useState } from "./preact.js";

/** @import { ComponentChildren } from "./preact.js" */

const SHOWN_MS = 6000;

/** @param {{ kind?: "good" | "warn" | "bad", children?: ComponentChildren }} props */
export const Notice = ({ kind, children }) =>
  h("div", { class: `notice ${kind ?? ""}`, role: kind === "bad" ? "alert" : "status" }, children);

/** Stands in place of a list without entries. @param {{ title: string, text?: string, picture?: ComponentChildren, children?: ComponentChildren }} props */
export const Empty = ({ title, text, picture, children }) =>
  h(
    "div",
    { class: "empty" },
    picture && h("div", { class: "empty-picture" }, picture),
    h("p", { class: "empty-title" }, title),
    text && h("p", { class: "soft" }, text),
    children && h("div", { class: "buttons" }, children),
  );

/** @type {(message: { text: string, kind: string }) => void} */
let showMessage = () => {};

/**
 * Report a success for some seconds. A failure belongs beside its cause, unless that has left the page.
 * @param {string} text @param {"good" | "bad"} [kind]
 */
export const notify = (text, kind = "good") => showMessage({ text, kind });

/** The place of the passing message. The frame draws it. */
export function Messages() {
  const [message, setMessage] = useState({ text: "", kind: "" });
  showMessage = setMessage;
  useEffect(() => {
    const timer = message.text ? setTimeout(() => setMessage({ text: "", kind: "" }), SHOWN_MS) : undefined;
    return () => clearTimeout(timer);
  }, [message]);
  return h(
    "div",
    { class: "messages", role: "status" },
    message.text && h("p", { class: `notice ${message.kind}` }, message.text),
  );
}

/**
 * A button that ignores taps while its action runs, and shows why the action failed.
 * @param {{ run: () => unknown, class?: string, disabled?: boolean, "aria-label"?: string, children?: ComponentChildren }} props
 */
export function Action({ run, children, ...attributes }) {
  const isRunning = useRef(false);
  const [state, setState] = useState({ isBusy: false, failure: "" });
  async function onClick() {
    if (isRunning.current) {
      return;
    }
    isRunning.current = true;
    setState({ isBusy: true, failure: "" });
    let failure = "";
    try {
      await run();
    } catch (error) {
      failure = explain(error);
    } finally {
      isRunning.current = false;
      setState({ isBusy: false, failure });
    }
  }
  return h(
    Fragment,
    null,
    h("button", { type: "button", ...attributes, "aria-disabled": state.isBusy, onClick }, children),
    state.failure && h("span", { class: "failure", role: "alert" }, state.failure),
  );
}
