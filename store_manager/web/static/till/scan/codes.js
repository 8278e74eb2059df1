// Reads what a scanner or a hand has typed. Codes are compared as in `services/text/barcodes.py` and `normalization.py`.

const GS1_LABELS = [
  /^(?:00\d{18}|1[1-7]\d{6})*01(\d{14})/, // GS1 element strings
  /\(01\)(\d{14})/,
  /\/01\/(\d{8,14})(?!\d)/, // GS1 Digital Link
];
const CARRIERS = [...GS1_LABELS, /^(\d{12,13})(?:\d{2}|\d{5})$/]; // the add-on of a magazine or book
const PLAIN_LETTERS = new Map(Object.entries({ œ: "oe", æ: "ae", ø: "o", ł: "l", đ: "d", ß: "ss", ı: "i", "×": "x" }));
const PLAIN_CODE = /^[!-~]*$/;

/**
 * Return a SKU in the form in which two of them are compared.
 * @param {string} text
 */
export function identityOfSku(text) {
  const plain = PLAIN_CODE.test(text)
    ? text
    : text
        .normalize("NFKC")
        .replace(/\p{Cf}/gu, "")
        .replace(/\p{Pd}/gu, "-")
        .replace(/[‘’]/g, "'")
        .replace(/\s+/g, " ");
  return plain.trim().toUpperCase();
}

/** @param {string} text */
export const cleanBarcode = (text) =>
  text
    .normalize("NFKC")
    .replace(/[\s\p{Pd}\p{C}]/gu, "")
    .replace(/^\][A-Za-z][0-9A-Za-z]/, "");

/**
 * Return a stored barcode in the form in which two of them are compared: a GTIN has 14 digits.
 * @param {string} code
 */
export const identityOfBarcode = (code) => (/^\d{7,14}$/.test(code) ? code.padStart(14, "0") : code.toUpperCase());

/** @param {string} code */
export function isGtin(code) {
  const weighted = [...code].reverse().reduce((total, digit, place) => total + Number(digit) * (place % 2 ? 3 : 1), 0);
  return /^(\d{8}|\d{12,14})$/.test(code) && weighted % 10 === 0;
}

/**
 * Return the UPC-A of a UPC-E, whose seventh digit says where zeros were left out.
 * @param {string} short
 */
function expand(short) {
  const [rule, check] = [Number(short[6]), short[7]];
  if (rule <= 2) {
    return `${short.slice(0, 3)}${rule}0000${short.slice(3, 6)}${check}`;
  }
  return rule <= 4
    ? `${short.slice(0, rule + 1)}00000${short.slice(rule + 1, 6)}${check}`
    : `${short.slice(0, 6)}0000${rule}${check}`;
}

/** @param {string} identity */
function otherUpcForms(identity) {
  if (/^0{6}[01]\d{7}$/.test(identity) && isGtin(expand(identity.slice(6)))) {
    return [expand(identity.slice(6))];
  }
  const long = identity.slice(2);
  if (!/^00[01]\d{11}$/.test(identity) || !isGtin(long)) {
    return [];
  }
  const forms = [
    long.slice(0, 3) + long.slice(8, 11) + long[3],
    `${long.slice(0, 4)}${long.slice(9, 11)}3`,
    `${long.slice(0, 5)}${long[10]}4`,
    long.slice(0, 6) + long[10],
  ];
  return forms.map((form) => form + long[11]).filter((form) => expand(form) === long);
}

/** @param {string} digits */
function buildIsbn10(digits) {
  const weighted = [...digits].reduce((total, digit, place) => total + Number(digit) * (place + 1), 0);
  return digits + "0123456789X"[weighted % 11];
}

/** Return the ISBN-13 of an ISBN-10, or the reverse. @param {string} identity */
function otherIsbnForms(identity) {
  const short = /^(?:0000)?(\d{9}[\dX])$/.exec(identity)?.[1];
  if (short && buildIsbn10(short.slice(0, 9)) === short) {
    return [..."0123456789"].map((check) => `978${short.slice(0, 9)}${check}`).filter(isGtin);
  }
  return /^0978\d{10}$/.test(identity) && isGtin(identity) ? [buildIsbn10(identity.slice(4, 13))] : [];
}

/**
 * Return the identities of the barcodes that a scan may mean, first that of exactly these characters.
 * @param {string} text
 */
export function identitiesOfScan(text) {
  const code = cleanBarcode(text);
  const inside = isGtin(code) ? [] : CARRIERS.map((carrier) => carrier.exec(code)?.[1] ?? "").filter(isGtin);
  const identities = [code, ...inside].map(identityOfBarcode);
  const others = identities.flatMap((identity) => [...otherUpcForms(identity), ...otherIsbnForms(identity)]);
  return [...new Set([...identities, ...others.map(identityOfBarcode)])];
}

/**
 * Tell whether a scan has a GTIN together with other data, in one of the forms that GS1 defines.
 * @param {string} text
 */
export function isGs1Label(text) {
  const code = cleanBarcode(text);
  return !isGtin(code) && GS1_LABELS.some((carrier) => carrier.test(code));
}

/**
 * Return the words of a text without accents and capitals. A sign between digits is part of the number.
 * @param {string} text
 * @returns {string[]}
 */
export function wordsOf(text) {
  const folded = text
    .toLowerCase()
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .replace(/[œæøłđßı×]/g, (letter) => PLAIN_LETTERS.get(letter) ?? letter)
    .replace(/(\d),(\d)/g, "$1.$2");
  return folded.match(/\d+(?:\.\d+)*|\p{L}+/gu) ?? [];
}

/**
 * Split `3*code` or `3x code` into the count and the rest. A capital X without a space is part of a SKU.
 * @param {string} text
 */
export function readCount(text) {
  const [, count, rest] = /^(\d{1,4})\s*(?:[*×x]|X\s)\s*(\S.*)$/.exec(text) ?? [];
  return rest && Number(count) > 0 ? { count: Number(count), rest } : null;
}

/** @param {string} text */
export const isOrderNumber = (text) => /^([0-9A-Z]{4}-[0-9A-Z]{4}|(?=.*\d)(?=.*[A-Z])[0-9A-Z]{8})$/i.test(text);

/** Return an order's number in the form in which two of them are compared. @param {string} number */
export const identityOfOrderNumber = (number) => number.replace("-", "").toUpperCase();

/** Tell whether a text has the form of a reduced label's code. @param {string} text */
export const isLabelCode = (text) => /^R\d{12}$/i.test(cleanBarcode(text));

/** A word of nine letters that begins with Q is no number. @param {string} text */
export const isQuoteNumber = (text) => /^(?=.*[\d-])Q[ -]?[0-9A-Z]{4}[ -]?[0-9A-Z]{4}$/i.test(text.trim());

/** @param {string} text */
export const isGiftCardCode = (text) => /^(?=.*[A-Z])([0-9A-Z]{4}[- ]?){4}$/i.test(text.trim());
