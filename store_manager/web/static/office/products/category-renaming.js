// Renames the category that the list of products shows.

import { identityOfCategory } from "../../shared/identities.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { RenamingDialog } from "../renaming.js";

const t = texts("renaming");
const MAX_LENGTH = 64;

/** @param {{ former: string, categories: string[], onRenamed: (name: string) => Promise<void>, onClose: () => void }} props */
export function CategoryRenaming({ former, categories, onRenamed, onClose }) {
  const spellings = categories.filter((name) => identityOfCategory(name) === identityOfCategory(former));
  return h(
    RenamingDialog,
    {
      path: "/categories/renamings",
      title: t("category_title", { name: former }),
      former,
      maxLength: MAX_LENGTH,
      hint: t("category_hint"),
      onRenamed,
      onClose,
    },
    spellings.length > 1 && h(Notice, { kind: "warn" }, t("spellings", { names: spellings.join(", ") })),
  );
}
