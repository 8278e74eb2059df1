// The form in which pages compare the names that people type.

/** Return a text without letter case, accents and surplus spaces. @param {string | null | undefined} text */
export const plain = (text) =>
  (text ?? "").normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase().replace(/\s+/g, " ").trim();

/** Tell whether some texts together hold every word of a search. @param {string} search @param {(string | null | undefined)[]} texts */
export function hasWords(search, texts) {
  const whole = plain(texts.join(" "));
  return plain(search)
    .split(" ")
    .every((word) => whole.includes(word));
}
