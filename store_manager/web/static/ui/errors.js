// Says why a call failed, in the language of the page.

import { Refused, Unanswered } from "./api.js";
import { hasText, language, texts } from "./texts.js";

const t = texts("errors");

/** A failure that the page found itself. Its message is for people. */
export class Mistake extends Error {}

/** For these codes, only the API's English `detail` names the cause. */
const NEEDS_DETAIL = new Set(["REQUEST_INVALID", "CONFLICT", "ORDER_STATE_CONFLICT", "SPREADSHEET_UNREADABLE"]);

/** Return why a call failed. Throws any other error again, because that is a bug. @param {unknown} error */
export function explain(error) {
  if (error instanceof Mistake) {
    return error.message;
  }
  if (error instanceof Unanswered) {
    return t(error.code && hasText("errors", error.code) ? error.code : "unanswered");
  }
  if (!(error instanceof Refused)) {
    throw error;
  }
  if (!hasText("errors", error.code)) {
    return error.message;
  }
  return NEEDS_DETAIL.has(error.code) ? `${t(error.code)} (${error.message})` : t(error.code);
}

/** Return the API's message about one field as a sentence. @param {string} message */
export function explainField(message) {
  return language === "en" ? `${message[0].toUpperCase()}${message.slice(1)}.` : t("field", { message });
}
