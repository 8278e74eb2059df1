// Who has access: the staff, their devices, and the keys of programs.

import { Heading } from "../../ui/heading.js";
import { Empty } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { pageUrl } from "../../ui/routes.js";
import { may, session } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";
import { tipList } from "../section.js";
import { Devices } from "./devices.js";
import { Keys } from "./keys.js";
import { People } from "./people.js";

const t = texts("staff");

export function View() {
  const [cascades, setCascades] = useState(0); // each may end PINs and devices, so their lists load again
  const onCascade = () => setCascades(cascades + 1);
  return session()?.name
    ? [
        h(People, { key: `people ${cascades}` }),
        may("list_devices") && h(Devices, { key: `devices ${cascades}` }),
        may("list_keys") && h(Keys, { key: "keys", onCascade }),
      ]
    : [h(Heading, { title: t("title") }), invitation()];
}

/** Stands in place of the lists while nobody has to sign in. */
function invitation() {
  const setUp = h("a", { class: "button", href: pageUrl("/sign-in") }, t("set_up"));
  return h(
    "div",
    { class: "card stack" },
    h(Empty, { picture: icon("customers"), title: t("open"), text: t("open_text") }, setUp),
    tipList([
      ["customers", t("tip_roles")],
      ["sales", t("tip_pins")],
      ["check", t("tip_devices")],
    ]),
  );
}
