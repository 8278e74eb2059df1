// The customers of a group: reading them, moving them, and the dialog that adds several at once.

import { isSameGroup } from "../../shared/identities.js";
import { call } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Mistake } from "../../ui/errors.js";
import { Form, SearchField, useForm } from "../../ui/form.js";
import { loaded, useDebounced, useLoad } from "../../ui/loading.js";
import { notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { useProgress } from "../import/progress.js";
import { nothing, showCount } from "../record-lists.js";

/** @import { User } from "../../shared/customer-form.js" */
/** @import { OnProgress } from "../import/batches.js" */

const t = texts("customer-groups");

const PAGE_SIZE = 100;

/** @param {string} customer_group @param {string | null} [cursor] */
export async function readMemberPage(customer_group, cursor) {
  const { users, next } = await call("GET", "/users", { query: { customer_group, cursor, limit: PAGE_SIZE } });
  return { rows: users, next };
}

/** Return about as many of a group's customers as are `wanted`. @param {string} name @param {number} wanted */
async function readMembers(name, wanted) {
  let page = await readMemberPage(name);
  const members = page.rows;
  while (page.next && members.length < wanted) {
    page = await readMemberPage(name, page.next);
    members.push(...page.rows);
  }
  return { members, isComplete: !page.next };
}

/** Says "12 customers", or "100+ customers". @param {{ name: string }} props */
export function MemberCount({ name }) {
  const { data } = useLoad(() => readMembers(name, PAGE_SIZE), [name]);
  const count = data?.members.length ?? 0;
  return data ? t("members", { count, shown: showCount(count, data.isComplete) }) : null;
}

/** Put customers into a group, or into none. @param {string[]} ids @param {string | null} customer_group @param {OnProgress} [onProgress] */
export async function moveCustomers(ids, customer_group, onProgress) {
  for (const [done, user_id] of ids.entries()) {
    onProgress?.({ done, all: ids.length });
    await call("PATCH", "/users/{user_id}", { path: { user_id }, body: { customer_group } });
  }
}

/** What is ticked stays so during further searches. @param {{ name: string, onClose: () => void }} props */
export function AddMembers({ name, onClose }) {
  const [search, setSearch] = useState("");
  const [ticked, setTicked] = useState(/** @type {string[]} */ ([]));
  const words = useDebounced(search.trim());
  const found = useLoad(() => call("GET", "/users", { query: { search: words, limit: PAGE_SIZE } }), [words]);
  const progress = useProgress();
  const close = () => void (progress.isRunning || onClose());

  async function onSubmit() {
    if (ticked.length === 0) {
      throw new Mistake(t("none_ticked"));
    }
    await progress.run("saving", (onProgress) => moveCustomers(ticked, name, onProgress));
    notify(t("added", { count: ticked.length, name }));
    onClose();
  }

  /** @param {User} user */
  function drawCustomer({ user_id, name: customer, phone, email, customer_group: group }) {
    const isMember = isSameGroup(group ?? "", name);
    const isTicked = ticked.includes(user_id);
    const onInput = () => setTicked(isTicked ? ticked.filter((id) => id !== user_id) : [...ticked, user_id]);
    const note = [phone ?? email, group && t("now_in", { name: group })].filter(Boolean).join(" · ");
    return h(
      "label",
      { key: user_id, class: "check" },
      h("input", { type: "checkbox", checked: isMember || isTicked, disabled: isMember, onInput }),
      h("span", null, customer, h("span", { class: "soft small" }, note)),
    );
  }

  const submit = ticked.length > 0 ? t("add_ticked", { count: ticked.length }) : t("add_none");
  return h(
    Dialog,
    { title: t("add_to", { name }), onClose: close },
    h(SearchField, { label: texts("customers")("search"), value: search, onInput: setSearch }),
    h(
      Form,
      { form: useForm({}), submit, onSubmit, onCancel: close, summary: progress.bar },
      loaded(found, ({ users, next }) =>
        h(
          "div",
          { class: "group-candidates" },
          users.map(drawCustomer),
          users.length === 0 && nothing(texts("customers")(words ? "none_found" : "none", { words })),
          next && nothing(t("search_for_more")),
        ),
      ),
    ),
  );
}
