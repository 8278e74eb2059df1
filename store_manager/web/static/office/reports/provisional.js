// How reports and their files say that they have days of an open month.

import { call } from "../../ui/api.js";
import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

const t = texts("period");

/** Return the banner, if one of the responses of a report is provisional. @param {unknown[]} responses */
export const provisionalNotice = (responses) =>
  responses.some((one) => /** @type {{ provisional?: boolean } | null} */ (one)?.provisional) &&
  h(Notice, null, h("strong", null, t("provisional")), " ", t("provisional_text"));

/**
 * Return the end of a file's name, which is empty for closed days. Ask before the figures are read.
 * @param {string} [lastDay] The figures of a moment have none, and never close.
 */
export async function provisionalEnding(lastDay) {
  const { closed_until } = await call("GET", "/journal/closings");
  const isClosed = lastDay && closed_until && lastDay <= closed_until;
  return isClosed ? "" : ` ${texts("journal")("provisional")}`;
}
