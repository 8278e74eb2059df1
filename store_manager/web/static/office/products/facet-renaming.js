// Renames the category, the brand or the tag that the list of products shows.

import { identityOfCategory } from "../../shared/identities.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { RenamingDialog } from "../renaming.js";

const t = texts("renaming");
const MAX_LENGTH = 64;
const PATHS = /** @type {const} */ ({
  category: "/categories/renamings",
  brand: "/brands/renamings",
  tag: "/tags/renamings",
});

/** @param {{ facet: keyof typeof PATHS, former: string, names: string[], onRenamed: (name: string) => Promise<void>, onClose: () => void }} props */
export function FacetRenaming({ facet, former, names, onRenamed, onClose }) {
  const spellings = names.filter((name) => identityOfCategory(name) === identityOfCategory(former));
  return h(
    RenamingDialog,
    {
      path: PATHS[facet],
      title: t(`${facet}_title`, { name: former }),
      former,
      maxLength: MAX_LENGTH,
      hint: t("hint"),
      onRenamed,
      onClose,
    },
    spellings.length > 1 && h(Notice, { kind: "warn" }, t("spellings", { names: spellings.join(", ") })),
  );
}
