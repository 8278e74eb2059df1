// The staff's note on a customer. It may hold health data, so only the component that shows it has it, and never a basket.

import { call, Refused, versionOf } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { Field, Form, useForm } from "../ui/form.js";
import { useLoad } from "../ui/loading.js";
import { Notice } from "../ui/notice.js";
import { h, useEffect, useState } from "../ui/preact.js";
import { may } from "../ui/session.js";
import { texts } from "../ui/texts.js";

/** @typedef {import("../ui/api.js").Schema<"CustomerNote">} Note */

const t = texts("customers");

const MAX_LENGTH = 500;

/** The functions that load the notes which this page shows. @type {Set<() => Promise<void>>} */
const reloads = new Set();

/** @param {string} user_id */
const read = (user_id) => call("GET", "/users/{user_id}/note", { path: { user_id }, quiet: true });

/** Load a customer's note. Its `data` is null without a customer, or without the right to read it. @param {string | null | undefined} userId */
export function useCustomerNote(userId) {
  const wanted = may("get_user_note") ? userId : null;
  const load = useLoad(async () => (wanted ? read(wanted) : null), [wanted]);
  useEffect(() => {
    reloads.add(load.reload);
    return () => void reloads.delete(load.reload);
  }, []);
  return load;
}

/** Writes the note, or deletes it if the field is empty. @param {{ userId: string, note: Note, onClose: () => unknown }} props */
export function NoteDialog({ userId, note, onClose }) {
  const form = useForm({ note: note.note });
  const [opened] = useState(note);
  const [ofColleague, setOfColleague] = useState(/** @type {Note | null} */ (null));

  async function close() {
    await Promise.all([...reloads].map((reload) => reload()));
    await onClose();
  }

  /** @param {import("../ui/form.js").Values} values */
  async function onSubmit(values) {
    const target = { path: { user_id: userId }, version: versionOf(ofColleague ?? opened) };
    try {
      await (values.note
        ? call("PUT", "/users/{user_id}/note", { ...target, body: { note: values.note } })
        : call("DELETE", "/users/{user_id}/note", target));
    } catch (error) {
      if (error instanceof Refused && error.code === "VERSION_STALE") {
        return setOfColleague(await read(userId));
      }
      throw error;
    }
    await close();
  }

  const onCancel = ofColleague ? close : onClose;
  const count = form.values.note?.length ?? 0;
  return h(
    Dialog,
    { title: t("note_title"), onClose: onCancel },
    h(
      Form,
      { form, submit: ofColleague ? t("replace_note") : texts("ui")("save"), onSubmit, onCancel },
      ofColleague &&
        h(
          Notice,
          { kind: "warn" },
          h("p", null, t(ofColleague.note ? "note_changed" : "note_deleted")),
          ofColleague.note && h("p", { class: "note-text" }, ofColleague.note),
        ),
      // Without `maxLength`, which would cut a pasted text short without a word. The store refuses a longer one.
      h(Field, {
        name: "note",
        label: t("note"),
        hint: t("note_hint", { length: count, max: MAX_LENGTH }),
        kind: "textarea",
        rows: 5,
        autocomplete: "off",
        spellcheck: false, // some browsers send the text away for that
      }),
    ),
  );
}
