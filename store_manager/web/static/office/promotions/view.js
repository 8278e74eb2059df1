// The promotions: their list, and the page of one promotion.

import { call, serverNow } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { Heading } from "../../ui/heading.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { Action, notify } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { go, href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { PromotionForm } from "./form.js";
import { Overview } from "./list.js";

const t = texts("promotions");

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [id] }) {
  if (id === "new") {
    return [
      h(Heading, { title: t("new"), back: [href("promotions"), t("title")] }),
      h(PromotionForm, { promotion: undefined }),
    ];
  }
  return id ? h(OnePromotion, { key: id, id }) : h(Overview, null);
}

/** @param {{ id: string }} props */
function OnePromotion({ id }) {
  const path = { promotion_id: id };
  const load = useLoad(() => call("GET", "/promotions/{promotion_id}", { path }), []);
  const name = load.data?.name ?? t("title");

  async function endNow() {
    if (await confirm({ title: t("end_question", { name }), text: t("end_text"), action: t("end") })) {
      await call("PATCH", "/promotions/{promotion_id}", { path, body: { ends_at: new Date(serverNow()).toJSON() } });
      notify(t("has_ended", { name }));
      go("promotions");
    }
  }

  async function remove() {
    const question = { title: t("delete_question", { name }), text: t("delete_text"), action: t("delete") };
    if (await confirm({ ...question, isDanger: true })) {
      await call("DELETE", "/promotions/{promotion_id}", { path });
      go("promotions");
    }
  }

  return [
    h(
      Heading,
      { title: name, back: [href("promotions"), t("title")] },
      load.data?.status === "RUNNING" && h(Action, { run: endNow, class: "quiet" }, t("end")),
      load.data && may("delete_promotion") && h(Action, { run: remove, class: "danger" }, t("delete")),
    ),
    loaded(load, (promotion) => h(PromotionForm, { promotion })),
  ];
}
