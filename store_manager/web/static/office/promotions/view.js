// The promotions: their list, and the page of one promotion.

import { call, serverNow } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { money, number, today } from "../../ui/formats.js";
import { returnTo } from "../../ui/list/address.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { isLimited } from "../../ui/locations.js";
import { Action, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { linkButton } from "../consignments/parts.js";
import { figureOf, loadedRecord, RecordPage } from "../record.js";
import { ALL, named } from "../scope.js";
import { PromotionForm } from "./form.js";
import { HiddenKit, isOver } from "./kit.js";
import { Overview } from "./list.js";
import { statusMark } from "./words.js";

const t = texts("promotions");

const REPORT_DAYS = 30;

const toList = () => [href("promotions"), t("title")];

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [id], query }) {
  if (id === "new") {
    const copied = query.get("copy");
    const form = copied ? h(Copy, { id: copied }) : h(PromotionForm, { group: query.get("group") });
    return h(RecordPage, { key: String(query), title: t("new"), back: toList() }, form);
  }
  if (id === "kit") {
    return h(
      RecordPage,
      { title: t("new_kit"), back: toList() },
      h(PromotionForm, { key: id, promotion: undefined, firstSort: "kit" }),
    );
  }
  return id ? h(OnePromotion, { key: id, id }) : h(Overview, null);
}

/** A copy has no dates and no code. @param {{ id: string }} props */
function Copy({ id }) {
  const load = useLoad(() => call("GET", "/promotions/{promotion_id}", { path: { promotion_id: id } }), []);
  return loaded(load, (one) => h(PromotionForm, { model: { ...one, starts_at: null, ends_at: null, code: null } }));
}

/** @param {{ id: string }} props */
function OnePromotion({ id }) {
  const path = { promotion_id: id };
  const load = useLoad(() => call("GET", "/promotions/{promotion_id}", { path }), []);
  const usage = useLoad(() => readUsage(id), []);
  const name = load.data?.name ?? t("title");

  async function endNow() {
    if (await confirm({ title: t("end_question", { name }), text: t("end_text"), action: t("end") })) {
      await call("PATCH", "/promotions/{promotion_id}", { path, body: { ends_at: new Date(serverNow()).toJSON() } });
      notify(t("has_ended", { name }));
      returnTo(href("promotions"));
    }
  }

  async function startAgain() {
    await call("PATCH", "/promotions/{promotion_id}", { path, body: { ends_at: null } });
    notify(t("runs_again", { name }));
    returnTo(href("promotions"));
  }

  async function remove() {
    const question = { title: t("delete_question", { name }), text: t("delete_text"), action: t("delete") };
    if (await confirm({ ...question, isDanger: true })) {
      await call("DELETE", "/promotions/{promotion_id}", { path });
      returnTo(href("promotions"));
    }
  }

  const period = { note: texts("records")("in_days", { count: REPORT_DAYS }), href: href("reports", "promotions") };
  return loadedRecord(load, toList(), (promotion) =>
    h(
      RecordPage,
      {
        back: toList(),
        title: name,
        marks: statusMark(promotion),
        actions: promotion.barcode && linkButton(`${href("labels")}?kit=${id}`, t("kit_labels")),
        menu: [
          promotion.status === "RUNNING" && h(Action, { run: endNow }, t("end")),
          isOver(promotion) && h(Action, { run: startAgain }, t("start_again")),
          h("a", { href: `${href("promotions", "new")}?copy=${id}` }, t("copy")),
          may("delete_promotion") && h(Action, { run: remove, class: "danger" }, t("delete")),
        ],
        figures: maySeeUsage()
          ? [
              figureOf(usage, t("orders"), (sums) => ({ ...period, value: number(sums?.orders ?? 0) })),
              figureOf(usage, t("sales"), (sums) => ({ ...period, value: money(sums?.sales ?? 0) })),
              figureOf(usage, t("cost"), (sums) => ({ ...period, value: money(sums?.cost ?? 0) })),
            ]
          : [],
      },
      promotion.hidden_by && h(HiddenKit, { productId: promotion.hidden_by }),
      h(PromotionForm, { promotion }),
    ),
  );
}

/** The sales of some locations would pass for those of all. */
const maySeeUsage = () => may("report_promotions") && !isLimited();

/** Return what a promotion has sold and cost lately, or null. @param {string} id */
async function readUsage(id) {
  if (!maySeeUsage()) {
    return null;
  }
  const query = { from: today(1 - REPORT_DAYS), to: today(), location: named(ALL) };
  const { promotions } = await call("GET", "/orders/reports/promotions", { query, timeoutMs: 60000 });
  return promotions.find((one) => one.promotion_id === id) ?? null;
}
