// Asks the owner of a new shop or location for the last day of its set-up.

import { call } from "../../ui/api.js";
import { useLoad } from "../../ui/loading.js";
import { isChain } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Section } from "../section.js";
import { maySetUp } from "../settings/set-up.js";

const t = texts("home");

async function readAwaited() {
  const { locations } = await call("GET", "/locations", { query: { needs_set_up_until: true } });
  return locations.filter(maySetUp);
}

/** It shows nothing if the server does not answer, or is of version 1.4.0 and refuses the filter. */
export function SetUpQuestion() {
  const { data: awaited = [] } = useLoad(async () => (may("change_location") ? readAwaited() : []), []);
  const links = awaited.map(({ location, name }) =>
    h(
      "a",
      { key: location, class: "button quiet", href: href("settings", "locations", location) },
      isChain() ? t("set_up_link_of", { name }) : t("set_up_link"),
    ),
  );
  return (
    links.length > 0 &&
    h(
      Section,
      { title: t("set_up") },
      h("p", { class: "soft" }, t("set_up_text")),
      h("div", { class: "buttons" }, links),
    )
  );
}
