// The form in which pages compare the names that people type.

/** Return a text without letter case, accents and surplus spaces. @param {string | null | undefined} text */
export const plain = (text) =>
  (text ?? "").normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase().replace(/\s+/g, " ").trim();
