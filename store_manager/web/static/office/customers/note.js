// The card with the note on a customer.

import { NoteDialog, useCustomerNote } from "../../shared/customer-note.js";
import { loaded } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { DialogButton } from "../record.js";
import { nothing } from "../record-lists.js";
import { Section } from "../section.js";

const t = texts("customers");

/** A note changes the version of its customer, who must then be loaded again. @param {{ userId: string, reloadCustomer: () => Promise<void> }} props */
export function NoteCard({ userId, reloadCustomer }) {
  const load = useCustomerNote(userId);
  /** @param {import("../../shared/customer-note.js").Note} note */
  const draw = (note) => [
    note.note ? h("p", { class: "note-text" }, note.note) : nothing(t("no_note")),
    may("set_user_note") &&
      h(DialogButton, {
        label: t(note.note ? "edit_note" : "add_note"),
        dialog: (close) => h(NoteDialog, { userId, note, onClose: () => reloadCustomer().then(close) }),
      }),
  ];
  return h(
    Section,
    { title: t("note") },
    loaded(load, (note) => note && draw(note)),
  );
}
