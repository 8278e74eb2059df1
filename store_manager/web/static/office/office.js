// The back office: the bar, the menu, and the view that the address names.

import { Unanswered } from "../ui/api.js";
import { Bar, focusMain, start } from "../ui/frame.js";
import { Heading } from "../ui/heading.js";
import { loaded, useLoad } from "../ui/loading.js";
import { allLocations, loadLocations, useLocation } from "../ui/locations.js";
import { Empty } from "../ui/notice.js";
import { h, useLayoutEffect, useRef } from "../ui/preact.js";
import { useRoute } from "../ui/routes.js";
import { useSession } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { Menu, MenuButton } from "./menu.js";
import { Outage } from "./outage.js";
import { ReportProgress } from "./report-progress.js";
import { SearchButton, SearchPlace } from "./search/opening.js";
import { viewNamed } from "./views.js";

/** @import { Route } from "../ui/routes.js" */
/** @import { Entry } from "./views.js" */

const t = texts("ui");

function Office() {
  const { session } = useSession();
  const { parts, query } = useRoute();
  useLocation();
  const locations = useLoad(loadLocations, [session?.role]);
  const entry = viewNamed(parts[0]);
  const path = parts.join("/");
  const shownPath = useRef(path);
  useLayoutEffect(() => {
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
  return h(
    "div",
    { class: "office" },
    h(Menu, null),
    h(
      "main",
      { id: "main", class: "stack" },
      h(ReportProgress, null),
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

/** @param {{ page: string }} props */
function OfficeBar({ page }) {
  const { session, shop } = useSession();
  const isOpen = session && !shop?.needs_opening;
  return [
    h(Bar, { page, menu: session && h(MenuButton, null) }, isOpen && h(SearchButton, null)),
    // What one person has found is not for the next one.
    isOpen && h(SearchPlace, { key: `${session.name} ${session.role}` }),
    h(Outage, null),
  ];
}

start("office", Office, OfficeBar);
