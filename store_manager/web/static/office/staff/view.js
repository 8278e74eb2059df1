// Who has access: the staff, their devices, and the keys of programs.

import { Heading } from "../../ui/heading.js";
import { Empty } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { pageUrl } from "../../ui/routes.js";
import { may, session } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Devices } from "./devices.js";
import { Keys } from "./keys.js";
import { People } from "./people.js";

const t = texts("staff");

export function View() {
  const setUp = h("a", { class: "button", href: pageUrl("/sign-in") }, t("set_up"));
  return session()?.name
    ? [h(People, null), may("list_devices") && h(Devices, null), may("list_keys") && h(Keys, null)]
    : [h(Heading, { title: t("title") }), h(Empty, { title: t("open"), text: t("open_text") }, setUp)];
}
