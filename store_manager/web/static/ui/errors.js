// Says why a call failed, in the language of the page.

import { Refused, Unanswered } from "./api.js";
import { hasText, language, namesIn, texts } from "./texts.js";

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
  if (error.code === "ORDERS_OPEN") {
    return t(error.code, { numbers: error.problem.orders?.map((order) => order.number).join(", ") ?? "" });
  }
  const [reason] = error.message.split(/\.(?: |$)/);
  const wayThatWorks = error.code === "ORDER_STATE_CONFLICT" && translate(reason, "refusals");
  if (wayThatWorks) {
    return wayThatWorks;
  }
  const causes = error.problem.errors?.map(({ param, message }) => `${param}: ${translate(message) ?? message}`);
  return NEEDS_DETAIL.has(error.code) ? `${t(error.code)} (${causes?.join("; ") || error.message})` : t(error.code);
}

/**
 * The areas `fields` and `refusals` name each sentence by the API's words, with {gaps} for what varies.
 * @param {string} message
 */
function translate(message, area = "fields") {
  for (const name of namesIn(area)) {
    const pattern = name.replace(/[.*+?^$()|[\]\\]/g, "\\$&").replace(/\{(\w+)\}/g, "(?<$1>.+)");
    const match = message.match(new RegExp(`^${pattern}$`));
    if (match) {
      return texts(area)(name, match.groups);
    }
  }
  return undefined;
}

/** Return the API's message about one field as a sentence. @param {string} message */
export function explainField(message) {
  const asItIs = language === "en" ? `${message[0].toUpperCase()}${message.slice(1)}.` : t("field", { message });
  return translate(message) ?? asItIs;
}
