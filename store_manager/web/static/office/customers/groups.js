// The customer groups: their list, and the page of one group with its customers and prices.

import { findGroup, MAX_GROUP_LENGTH, readGroups, useGroups } from "../../shared/customer-groups.js";
import { isSameGroup } from "../../shared/identities.js";
import { call, Refused, serverNow, versionOf } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { Heading } from "../../ui/heading.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { isLimited } from "../../ui/locations.js";
import { Action, Empty, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { linkButton } from "../consignments/parts.js";
import { useProgress } from "../import/progress.js";
import { columns, DialogButton, RecordPage } from "../record.js";
import { nothing } from "../record-lists.js";
import { Section } from "../section.js";
import { AddMembers, MemberCount, moveCustomers, readMemberPage, readMembers } from "./group-members.js";
import { planDissolving, planRenaming } from "./group-plans.js";
import { GroupPrices } from "./group-prices.js";

/** @import { User } from "../../shared/customer-form.js" */
/** @import { OnProgress } from "../import/batches.js" */
/** @import { Change } from "./group-plans.js" */

const t = texts("customer-groups");
const customers = texts("customers");

const maySetGroups = () => may("batch_prices") && may("change_user");
const NAME = { name: "name", required: true, maxLength: MAX_GROUP_LENGTH };

/** @param {{ name?: string }} props */
export const Groups = ({ name }) => (name ? h(GroupPage, { key: name, name }) : h(GroupList, null));

function GroupList() {
  const groups = useLoad(readGroups, []);
  return [
    h(
      Heading,
      { title: t("title"), back: [href("customers"), customers("title")] },
      maySetGroups() && h(DialogButton, { label: t("new"), class: "", dialog: (onClose) => h(NewGroup, { onClose }) }),
    ),
    list({
      label: t("title"),
      rows: groups,
      keyOf: (group) => group.name,
      linkTo: (group) => href("customers", "groups", group.name),
      empty: h(Empty, { title: t("none"), text: t("none_text") }),
      columns: [
        { title: t("group"), isLong: true, share: 30, cell: (group) => group.name },
        {
          title: texts("promotions")("title"),
          place: "note",
          isLong: true,
          cell: ({ promotions }) => promotions.map((one) => one.name).join(", ") || warning(t("no_promotion")),
        },
        {
          title: customers("title"),
          place: "figure",
          isNumber: true,
          cell: ({ name, hasCustomers }) => (hasCustomers ? h(MemberCount, { name }) : warning(t("no_customers"))),
        },
      ],
    }),
  ];
}

/** @param {string} text */
const warning = (text) => h("span", { class: "mark warn" }, text);

/** @param {{ onClose: () => void }} props */
function NewGroup({ onClose }) {
  const onSubmit = (/** @type {Record<string, string>} */ { name }) => go("customers", "groups", name);
  return h(
    Dialog,
    { title: t("new"), onClose },
    h(
      Form,
      { form: useForm({}), submit: t("continue"), onSubmit, onCancel: onClose },
      h(Field, { ...NAME, label: customers("name"), hint: t("name_hint") }),
    ),
  );
}

/** @param {{ name: string }} props */
function GroupPage({ name }) {
  const [edition, setEdition] = useState(0);
  const members = usePages((cursor) => readMemberPage(name, cursor), [edition]);
  const progress = useProgress();

  async function dissolve() {
    const question = { title: t("dissolve_question", { name }), text: t("dissolve_text"), action: t("dissolve") };
    if (await confirm({ ...question, isDanger: true })) {
      await progress.run("saving", (onProgress) => dissolveGroup(name, onProgress));
      notify(t("dissolved", { name }));
      go("customers", "groups");
    }
  }

  /** @param {() => void} close */
  function adding(close) {
    function onClose() {
      close();
      setEdition(edition + 1);
    }
    return h(AddMembers, { name, onClose });
  }

  /** @param {User} user */
  function removal(user) {
    const run = () => moveCustomers([user.user_id], null).then(() => setEdition(edition + 1));
    return h(Action, { run, class: "bare", "aria-label": t("remove_one", { name: user.name }) }, t("remove"));
  }

  const newPromotion = `${href("promotions", "new")}?${new URLSearchParams({ group: name })}`;
  return h(
    RecordPage,
    {
      back: [href("customers", "groups"), t("title")],
      title: name,
      note: h(MemberCount, { key: edition, name }),
      actions: maySetGroups() && h(DialogButton, { label: t("add"), class: "", dialog: adding }),
      menu: maySetGroups() &&
        !isLimited() &&
        may("change_promotion") && [
          h(DialogButton, { label: t("rename"), dialog: (onClose) => h(Renaming, { former: name, onClose }) }),
          h(Action, { run: dissolve, class: "danger" }, t("dissolve")),
        ],
    },
    progress.bar,
    columns(
      h(
        Section,
        { title: customers("title") },
        list({
          label: customers("title"),
          rows: members,
          keyOf: (user) => user.user_id,
          linkTo: (user) => href("customers", user.user_id),
          pictureOf: avatar,
          empty: nothing(t("empty")),
          columns: [
            {
              title: customers("name"),
              isLong: true,
              cell: (user) => user.name,
              note: (user) => user.phone ?? user.email,
            },
            maySetGroups() && { title: t("remove"), place: "action", cell: removal },
          ],
        }),
      ),
      h(GroupPrices, {
        name,
        buttons: may("create_promotion") && linkButton(newPromotion, t("add_price")),
      }),
      "neither",
    ),
  );
}

/** @param {{ former: string, onClose: () => void }} props */
function Renaming({ former, onClose }) {
  const form = useForm({ name: former });
  const progress = useProgress();
  const close = () => void (progress.isRunning || onClose());
  const taken = findGroup(useGroups().data, form.values.name);
  const isMerging = taken && !isSameGroup(taken.name, former);

  /** @param {Record<string, string>} values */
  async function onSubmit({ name }) {
    if (name === former) {
      return onClose();
    }
    await progress.run("saving", (onProgress) => renameGroup(former, name, onProgress));
    notify(t("renamed", { name }));
    go("customers", "groups", name);
  }

  const hint = isMerging ? t("merge_hint", { name: taken.name }) : t("rename_hint");
  return h(
    Dialog,
    { title: t("rename"), onClose: close },
    h(
      Form,
      { form, submit: isMerging ? t("merge") : texts("ui")("save"), onSubmit, onCancel: close, summary: progress.bar },
      h(Field, { ...NAME, label: customers("name"), hint }),
    ),
  );
}

/** Repeating it finishes an interrupted run. @param {string} former @param {string} name @param {OnProgress} onProgress */
async function renameGroup(former, name, onProgress) {
  const planNow = async () => planRenaming((await call("GET", "/promotions")).promotions, former, name);
  await changePromotions((await planNow()).before);
  await moveAll(former, name, onProgress);
  await changePromotions((await planNow()).after);
}

/** @param {string} name @param {OnProgress} onProgress */
async function dissolveGroup(name, onProgress) {
  const { promotions } = await call("GET", "/promotions");
  await changePromotions(planDissolving(promotions, name, new Date(serverNow()).toJSON()));
  await moveAll(name, null, onProgress);
}

/** @param {string} former @param {string | null} name @param {OnProgress} onProgress */
async function moveAll(former, name, onProgress) {
  const { members } = await readMembers(former);
  for (const [done, { user_id }] of members.entries()) {
    onProgress({ done, all: members.length });
    await moveMember(user_id, former, name);
  }
}

/** Leaves a customer whom a colleague has moved meanwhile. @param {string} user_id @param {string} former @param {string | null} customer_group @returns {Promise<void>} */
async function moveMember(user_id, former, customer_group) {
  const path = { user_id };
  try {
    const user = await call("GET", "/users/{user_id}", { path });
    if (isSameGroup(user.customer_group ?? "", former)) {
      await call("PATCH", "/users/{user_id}", { path, body: { customer_group }, version: versionOf(user) });
    }
  } catch (error) {
    const code = error instanceof Refused && error.code;
    if (code === "VERSION_STALE") {
      await moveMember(user_id, former, customer_group);
    } else if (code !== "USER_NOT_FOUND") {
      throw error;
    }
  }
}

/** @param {Change[]} changes */
async function changePromotions(changes) {
  for (const { promotion_id, body } of changes) {
    await call("PATCH", "/promotions/{promotion_id}", { path: { promotion_id }, body });
  }
}
