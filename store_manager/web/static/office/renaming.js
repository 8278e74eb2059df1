// The dialog that renames a category, a brand, a tag or a customer group. The server does it, with the promotions.

import { callOnce, Refused } from "../ui/api.js";
import { confirm, Dialog } from "../ui/dialog.js";
import { Field, Form, useForm } from "../ui/form.js";
import { notify } from "../ui/notice.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

/** @import { ComponentChildren } from "../ui/preact.js" */
/** @typedef {`/${"categories" | "brands" | "tags"}/renamings` | "/users/groups/renamings"} Path */

const t = texts("renaming");

/**
 * @param {object} props
 * @param {Path} props.path
 * @param {string} props.title
 * @param {string} props.former
 * @param {number} props.maxLength
 * @param {string} props.hint
 * @param {ComponentChildren} [props.children]
 * @param {(name: string) => void | Promise<void>} props.onRenamed
 * @param {() => void} props.onClose
 */
export function RenamingDialog({ path, title, former, maxLength, hint, children, onRenamed, onClose }) {
  const form = useForm({ name: former });

  /** @param {Record<string, string>} values */
  async function onSubmit({ name }) {
    if (name === former) {
      return onClose();
    }
    const body = { from: former, to: name };
    const renaming = await callOnce("POST", path, { body }).catch(async (error) => {
      if (!(error instanceof Refused && error.problem.param === "merge")) {
        throw error;
      }
      const question = { title: t("merge_question", { former, name }), text: t("merge_text"), action: t("merge") };
      return (await confirm(question)) ? callOnce("POST", path, { body: { ...body, merge: true } }) : null;
    });
    if (renaming) {
      notifyOf(renaming, t("renamed", { name: renaming.to ?? name }));
      await onRenamed(renaming.to ?? name);
    }
  }

  return h(
    Dialog,
    { title, onClose },
    h(
      Form,
      { form, submit: texts("ui")("save"), onSubmit, onCancel: onClose },
      h(Field, { name: "name", label: t("name"), required: true, maxLength, hint }),
      children,
    ),
  );
}

/** Say that a renaming is done, or that the servers are still at it. @param {{ finished: boolean }} renaming @param {string} done */
export const notifyOf = ({ finished }, done) => notify(finished ? done : t("running"));
