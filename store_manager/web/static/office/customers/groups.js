// The customer groups: their list, and the page of one group with its customers and prices.

import { MAX_GROUP_LENGTH, readGroups } from "../../shared/customer-groups.js";
import { callOnce } from "../../ui/api.js";
import { confirm, Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { Heading } from "../../ui/heading.js";
import { list } from "../../ui/list/list.js";
import { useLoad, usePages } from "../../ui/loading.js";
import { isLimited } from "../../ui/locations.js";
import { Action, Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { avatar } from "../avatar.js";
import { linkButton } from "../consignments/parts.js";
import { columns, DialogButton, RecordPage } from "../record.js";
import { nothing } from "../record-lists.js";
import { notifyOf, RenamingDialog } from "../renaming.js";
import { Section } from "../section.js";
import { AddMembers, MemberCount, moveCustomers, readMemberPage } from "./group-members.js";
import { GroupPrices } from "./group-prices.js";

/** @import { User } from "../../shared/customer-form.js" */

const t = texts("customer-groups");
const customers = texts("customers");

const maySetGroups = () => may("batch_prices") && may("change_user");
const RENAMINGS = "/users/groups/renamings";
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

  async function dissolve() {
    const question = { title: t("dissolve_question", { name }), text: t("dissolve_text"), action: t("dissolve") };
    if (await confirm({ ...question, isDanger: true })) {
      notifyOf(await callOnce("POST", RENAMINGS, { body: { from: name, to: null } }), t("dissolved", { name }));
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
        may("rename_customer_group") && [
          h(DialogButton, { label: t("rename"), dialog: (onClose) => h(Renaming, { former: name, onClose }) }),
          h(Action, { run: dissolve, class: "danger" }, t("dissolve")),
        ],
    },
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
  return h(RenamingDialog, {
    path: RENAMINGS,
    title: t("rename"),
    former,
    maxLength: MAX_GROUP_LENGTH,
    hint: t("rename_hint"),
    onRenamed: (name) => go("customers", "groups", name),
    onClose,
  });
}
