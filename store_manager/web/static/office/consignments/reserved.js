// Asks before goods leave that customers' orders have reserved.

import { Refused } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

const t = texts("consignments");

/**
 * Send a step. If it lacks only reserved units and the person agrees, send it again with `allow_short`.
 * @template T
 * @param {(more: { allow_short?: boolean }) => Promise<T>} send
 */
export async function askingAboutReserved(send) {
  try {
    return await send({});
  } catch (error) {
    const mayGoOn = error instanceof Refused && error.problem.are_reserved && may("adjust_stock");
    if (
      mayGoOn &&
      (await confirm({ title: t("reserved_question"), text: t("reserved_text"), action: t("reserved_action") }))
    ) {
      return send({ allow_short: true });
    }
    throw error;
  }
}
