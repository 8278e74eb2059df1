// Asks before a customer is saved with the name or the phone of another.

import { call } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { h, useRef, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

/** @typedef {import("../ui/api.js").Schema<"Twin">} Twin */
/** @typedef {import("../ui/api.js").Schema<"User">} User */
/** @typedef {User | "save" | "back"} Answer The customer to use instead, or what becomes of the form. */

const t = texts("customers");

/** A customer is waiting at the counter. */
const SEARCH_TIMEOUT_MS = 3000;

/** A search that fails finds nobody, so that it never keeps a customer from being saved. @param {{ name?: string, phone?: string }} query */
const findTwins = (query) =>
  call("GET", "/users/twins", { query, quiet: true, timeoutMs: SEARCH_TIMEOUT_MS }).then(
    ({ twins }) => twins,
    () => [],
  );

/** Return the function to `ask` with the fields that a form would change, and the `question` to draw. @param {User} [edited] */
export function useTwinQuestion(edited) {
  const [asked, setAsked] = useState(/** @type {{ twins: Twin[], answer: (answer: Answer) => void } | null} */ (null));
  // A save that is repeated after a lost response would find the customer whom it has added itself.
  const accepted = useRef("");

  /** @param {{ name?: string, phone?: string }} changes @returns {Promise<Answer>} */
  async function ask({ name, phone }) {
    const typed = JSON.stringify([name, phone]);
    const found = (name || phone) && typed !== accepted.current ? await findTwins({ name, phone }) : [];
    const twins = found.filter(({ user }) => user.user_id !== edited?.user_id);
    /** @type {Answer} */
    const answer = twins.length > 0 ? await new Promise((answer) => setAsked({ twins, answer })) : "save";
    setAsked(null);
    accepted.current = answer === "save" ? typed : "";
    return answer;
  }
  return { ask, question: asked && h(TwinDialog, { ...asked, isNew: !edited }) };
}

/** @param {{ twins: Twin[], isNew: boolean, answer: (answer: Answer) => void }} props */
function TwinDialog({ twins, isNew, answer }) {
  /** @param {string} label @param {Answer} meaning @param {Record<string, string>} [attributes] */
  const button = (label, meaning, attributes) =>
    h("button", { type: "button", class: "quiet", onClick: () => answer(meaning), ...attributes }, label);
  const entries = twins.map(({ user, same_name, same_phone }, place) => {
    const id = `twin-${user.user_id}`;
    const reason = same_phone ? (same_name ? "same_name_and_phone" : "same_phone") : "same_name";
    return h(
      "li",
      { key: id },
      h(
        "div",
        { id },
        h("div", { class: "twin-name" }, user.name),
        [user.phone, user.email].filter(Boolean).map((contact) => h("div", { class: "soft small" }, contact)),
        h("span", { class: "mark" }, t(reason)),
      ),
      button(t(isNew ? "use_twin" : "open_twin"), user, { class: place === 0 ? "" : "quiet", "aria-describedby": id }),
    );
  });
  return h(
    Dialog,
    { title: t("twin_title"), onClose: () => answer("back") },
    h("ul", { class: "twins" }, entries),
    h("div", { class: "buttons" }, button(t(isNew ? "add_anyway" : "save_anyway"), "save"), button(t("back"), "back")),
  );
}
