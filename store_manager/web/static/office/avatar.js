import { h } from "../ui/preact.js";

/** The initials of a person or a firm, in place of a picture. @param {{ name?: string | null }} named */
export function avatar({ name }) {
  const letters = (name ?? "").match(/(?:^|\s)[\p{L}\p{N}]/gu)?.map((start) => start.trim()) ?? [];
  const initials = letters.length > 1 ? letters[0] + letters[letters.length - 1] : letters[0];
  return h("span", { class: "thumbnail initial person", "data-initial": initials, "aria-hidden": "true" });
}
