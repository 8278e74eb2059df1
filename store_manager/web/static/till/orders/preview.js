// Asks the store what a step would pay back, while its form is filled in.

import { methodName } from "../../shared/orders/labels.js";
import { describeLostSaving } from "../../shared/orders/lost-saving.js";
import { call, Refused } from "../../ui/api.js";
import { explain } from "../../ui/errors.js";
import { Field } from "../../ui/form.js";
import { money } from "../../ui/formats.js";
import { useLoad } from "../../ui/loading.js";
import { Notice } from "../../ui/notice.js";
import { h, useRef } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

/** @import { Schema } from "../../ui/api.js" */
/** @typedef {Schema<"OrderPreview"> | null} Preview */

const t = texts("orders");
const ui = texts("ui");

/** These refusals are not about the body, so the step itself might pass. A server of 1.5.0 has no previews. */
const NOT_OF_BODY = [401, 404];

/**
 * Return the latest `figures` of a step, and their `notice`. `settle` waits for those of the present body. If the
 * store refuses that body, it gives null, and the step's own request says why.
 * @param {{ order_id: string }} order @param {"returns" | "cancellations" | "changes"} step
 * @param {any} body Null while nothing is chosen.
 */
export function usePreview({ order_id }, step, body) {
  const asked = useRef(/** @type {Promise<Preview>} */ (Promise.resolve(null)));
  const load = useLoad(() => {
    const request = { path: { order_id }, body, quiet: true };
    asked.current = body ? call("POST", `/orders/{order_id}/${step}/preview`, request) : Promise.resolve(null);
    return asked.current;
  }, [JSON.stringify(body)]);
  // The former figures stay while the next ones load, so that nothing moves under a finger.
  const latest = useRef(/** @type {Preview | undefined} */ (body ? undefined : null));
  if (load.data !== undefined) {
    latest.current = load.data;
  }
  async function settle() {
    await asked.current.catch(load.reload);
    return asked.current.catch((error) =>
      error instanceof Refused && !NOT_OF_BODY.includes(error.status) ? null : Promise.reject(error),
    );
  }
  const notice = load.error ? drawFailure(load.error) : drawPayback(latest.current);
  const { isLoading, reload } = load;
  return { figures: latest.current ?? null, isLoading, hasFailed: Boolean(load.error), notice, settle, reload };
}

/**
 * Ask whether the shop can't deliver, if that would change the refund. The store knows it of goods that it lacks.
 * @param {{ form: { values: Record<string, any> }, figures: Preview }} props
 */
export function UndeliverableField({ form, figures }) {
  const lost = figures?.lost_saving;
  const isAsked = lost && (!lost.is_waived || "undeliverable" in form.values);
  return isAsked ? h(Field, { name: "undeliverable", label: t("undeliverable"), kind: "checkbox" }) : null;
}

/** Say what will be paid back by which method, and what is kept. @param {Preview} preview */
export function describePayback(preview) {
  const { payouts = [], kept_for_points: kept = "0" } = preview ?? {};
  const sentences = [
    ...payouts.map(({ amount, method }) => t("to_pay_back", { amount: money(amount), method: methodName(method) })),
    ...(Number(kept) ? [t("kept_for_points", { amount: money(kept) })] : []),
  ];
  return [...(sentences.length > 0 ? sentences : [t("nothing_to_pay_back")]), ...describeLostSaving(preview)];
}

/** @param {Preview | undefined} preview */
function drawPayback(preview) {
  const payoutCount = preview?.payouts.length ?? 0;
  const sentences = preview === undefined ? [ui("loading")] : describePayback(preview);
  return h(
    Notice,
    { kind: payoutCount > 0 ? "warn" : undefined },
    sentences.map((text, index) => h("p", null, index < payoutCount ? h("strong", null, text) : text)),
  );
}

/** @param {unknown} error */
const drawFailure = (error) =>
  h(Notice, { kind: "warn" }, error instanceof Refused ? explain(error) : ui("unreachable"));
