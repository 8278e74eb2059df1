// The place where people choose or drop a file. Afterwards it names that file.

import { h, useId } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { iconButton } from "../section.js";
import { FILE_TYPES } from "./options.js";

const t = texts("import");

/** @param {{ file?: File, intro: string | false, isBusy: boolean, onChoose: (file: File) => void, onOptions: () => void }} props */
export function FileCard({ file, intro, isBusy, onChoose, onOptions }) {
  const id = useId();
  /** @param {{ currentTarget: HTMLInputElement }} event */
  function onChange({ currentTarget }) {
    const chosen = currentTarget.files?.[0];
    currentTarget.value = ""; // or else a browser reports no change for the same file, as after a correction
    if (chosen) {
      onChoose(chosen);
    }
  }
  const input = h("input", { id, type: "file", accept: FILE_TYPES, onChange });
  const chooser = h(
    "label",
    { for: id, class: file ? "button quiet" : "button" },
    file && icon("upload"),
    h("span", null, t(file ? "other_file" : "choose_file")),
    input,
  );
  return h(
    "fieldset",
    { class: file ? "card chosen-file" : "card drop-zone", disabled: isBusy, "aria-label": t("import") },
    icon(file ? "file" : "upload"),
    file
      ? [
          h("span", { class: "entry-name" }, file.name),
          h("div", { class: "buttons" }, iconButton("setup", t("options"), onOptions), chooser),
        ]
      : [
          h("h2", null, t("import")),
          intro && h("p", null, intro),
          chooser,
          h("p", { class: "soft small" }, t("file_hint")),
        ],
  );
}
