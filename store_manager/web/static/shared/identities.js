// The forms in which families, categories and customer groups are compared. A test compares them with `normalization.py`.

/** @type {Record<string, string>} */
const PLAIN_LETTERS = { œ: "oe", æ: "ae", ø: "o", ł: "l", đ: "d", ð: "d", þ: "th", ı: "i", "×": "x" };
const INVISIBLE = /(?!\p{White_Space})[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu;

/** @param {string} text */
const asOnKeyboards = (text) =>
  text
    .replace(/[\u2018-\u201b\u2032\u02bc\u00b4`]/g, "'")
    .replace(/[\u201c-\u201f\u2033]/g, '"')
    .replace(/[\u2010-\u2015\u2212]/g, "-");

/**
 * Letter case, width, invisible characters, surplus spaces and the shape of quotes and dashes make no difference.
 * @param {string} text
 */
export const identityOf = (text) =>
  asOnKeyboards(asOnKeyboards(text).normalize("NFKC"))
    .replace(INVISIBLE, "")
    .replace(/\p{White_Space}+/gu, " ")
    .trim()
    .toUpperCase()
    .normalize("NFKC");

/**
 * As `identityOf`, but accents make no difference either.
 * @param {string} text
 */
export const identityOfCategory = (text) =>
  identityOf(
    text
      .normalize("NFKC")
      .toLowerCase()
      .replace(/([\p{L}\p{N}_]?)n°/gu, (found, before) => (before ? found : "no"))
      .normalize("NFKD")
      .replace(/\p{M}/gu, "")
      .replace(/[œæøłđðþı×]/g, (letter) => PLAIN_LETTERS[letter] ?? letter),
  );

/** Customer groups are compared as categories are. @param {string} one @param {string} other */
export const isSameGroup = (one, other) => identityOfCategory(one) === identityOfCategory(other);
