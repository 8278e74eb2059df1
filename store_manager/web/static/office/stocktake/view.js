// Counts goods while the shop sells. Each count has its time, and the store adds the movements since then.

import { call } from "../../ui/api.js";
import { h } from "../../ui/preact.js";
import { BATCH_TIMEOUT_MS } from "../goods/batches.js";
import { TallyView } from "../goods/tally-view.js";
import { parseUnits } from "../goods/units.js";

/** @type {import("../goods/tally-view.js").Send} */
const send = (lines, reference, key) =>
  call("POST", "/batches/counts", {
    key,
    timeoutMs: BATCH_TIMEOUT_MS,
    body: {
      reference: reference.trim() || undefined,
      lines: lines.map(({ product, typed, at, location }) => ({
        product_id: product.product_id,
        quantity: Number(parseUnits(typed, product)),
        location,
        counted_at: at,
      })),
    },
  });

export const View = () => h(TallyView, { area: "stocktake", send });
