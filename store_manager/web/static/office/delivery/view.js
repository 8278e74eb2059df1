// Receives goods.

import { call } from "../../ui/api.js";
import { h } from "../../ui/preact.js";
import { BATCH_TIMEOUT_MS } from "../goods/batches.js";
import { TallyView } from "../goods/tally-view.js";
import { parseUnits } from "../goods/units.js";

/** @type {import("../goods/tally.js").Send} */
const send = (lines, reference, key) =>
  call("POST", "/batches/adjustments", {
    key,
    timeoutMs: BATCH_TIMEOUT_MS,
    body: {
      reference: reference.trim() || undefined,
      lines: lines.map(({ product, typed }) => ({
        product_id: product.product_id,
        delta: Number(parseUnits(typed, product)),
        reason: /** @type {const} */ ("RECEIVED"),
      })),
    },
  });

export const View = () => h(TallyView, { area: "delivery", send });
