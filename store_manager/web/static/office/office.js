// The back office: the menu, and the view that the address names.

import { Unanswered } from "../ui/api.js";
import { focusMain, start } from "../ui/frame.js";
import { Heading } from "../ui/heading.js";
import { loaded, useLoad } from "../ui/loading.js";
import { allLocations, isChain, loadLocations, useLocation } from "../ui/locations.js";
import { Empty } from "../ui/notice.js";
import { h, useLayoutEffect, useRef } from "../ui/preact.js";
import { href, useRoute } from "../ui/routes.js";
import { may, useSession } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { VIEWS } from "./views.js";

/** @import { Route } from "../ui/routes.js" */
/** @import { Entry } from "./views.js" */

const t = texts("ui");

function Office() {
  const { session, shop } = useSession();
  const { parts, query } = useRoute();
  useLocation();
  const locations = useLoad(loadLocations, [session?.role]);
  const allowed = VIEWS.filter(
    (view) => may(view.needs) && (isChain() || !view.needsChain) && (!view.needsMail || shop?.sends_mail),
  );
  const entry = parts.length ? allowed.find((view) => view.name === parts[0]) : allowed[0];
  const path = parts.join("/");
  const shownPath = useRef(path);
  useLayoutEffect(() => {
    document.querySelector(".menu [aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
    if (path !== shownPath.current) {
      shownPath.current = path;
      scrollTo(0, 0);
      if (!document.querySelector("main :focus")) {
        focusMain();
      }
    }
  }, [path, locations.isLoading]);
  if (locations.isLoading && allLocations().length === 0) {
    return h("main", { id: "main", class: "page" }, h(Heading, { title: t("page_office") }), t("loading"));
  }
  const links = allowed.map((view) =>
    h("a", { href: href(view.name), "aria-current": view === entry ? "page" : undefined }, texts(view.name)("title")),
  );
  return h(
    "div",
    { class: "office" },
    h("nav", { class: "menu", "aria-label": t("page_office") }, links),
    h(
      "main",
      { id: "main", class: "stack" },
      entry
        ? h(LazyView, { key: `${entry.name} ${session?.role}`, entry, parts: parts.slice(1), query })
        : [h(Heading, { title: t("page_office") }), h(Empty, { title: t("no_view"), text: t("no_view_text") })],
    ),
  );
}

/** @param {Route & { entry: Entry }} props */
function LazyView({ entry, ...route }) {
  const module = useLoad(
    () =>
      entry.load().catch((error) => {
        console.error(error);
        throw new Unanswered();
      }),
    [entry],
  );
  // A browser remembers a failed import until the page is loaded again.
  return loaded({ ...module, reload: async () => location.reload() }, ({ View }) => h(View, route));
}

start("office", Office);
