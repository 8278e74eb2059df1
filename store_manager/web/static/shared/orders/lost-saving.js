// Says why a cancellation refunds less than its units cost, or that the shop has waived that.

import { money } from "../../ui/formats.js";
import { texts } from "../../ui/texts.js";

const t = texts("orders");

/** @param {{ lost_saving?: import("../../ui/api.js").Schema<"LostSaving"> | null } | null} cancellation */
export function describeLostSaving(cancellation) {
  const lost = cancellation?.lost_saving;
  return lost ? [t(lost.is_waived ? "saving_stays" : "saving_lost", { amount: money(lost.amount) })] : [];
}
