// A stock that is short, and the question before a count or a write-off makes it so.

import { Refused } from "../ui/api.js";
import { confirm } from "../ui/dialog.js";
import { Notice } from "../ui/notice.js";
import { h } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

const t = texts("stock");

/** @param {{short: number, sold_ahead: number} | null} stock @param {(units: number) => string} show */
export function shortageNotice(stock, show) {
  if (!stock?.short) {
    return null;
  }
  const { short, sold_ahead } = stock;
  return h(
    Notice,
    { kind: "warn" },
    h("p", null, h("strong", null, t("units_short", { units: show(short) }))),
    sold_ahead > 0 && h("p", null, t("units_sold_ahead", { units: show(sold_ahead) })),
    short > sold_ahead && h("p", null, t("units_awaited", { units: show(short - sold_ahead) })),
  );
}

/** @param {unknown} error @param {number} writtenOff */
function takesReserved(error, writtenOff) {
  if (!(error instanceof Refused)) {
    return false;
  }
  const { available = 0, reserved = 0 } = /** @type {{available?: number, reserved?: number}} */ (error.problem);
  return error.code === "COUNT_BELOW_RESERVED" || (error.code === "STOCK_SHORT" && writtenOff <= available + reserved);
}

/**
 * Send a count or an adjustment. If it takes reserved units, ask first. Tell whether it was recorded.
 * @param {(flag: {allow_short?: boolean}) => Promise<unknown>} send
 */
export async function changeStock(send, writtenOff = 0) {
  try {
    await send({});
  } catch (refusal) {
    if (!takesReserved(refusal, writtenOff)) {
      throw refusal;
    }
    if (!(await confirm({ title: t("takes_reserved"), text: t("takes_reserved_text"), action: t("save_anyway") }))) {
      return false;
    }
    await send({ allow_short: true });
  }
  return true;
}
