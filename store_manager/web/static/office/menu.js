// The menu of the back office. Beside the view, it unfolds the current group. On a phone, a button opens all of it.

import { call, serverNow } from "../ui/api.js";
import { Dialog } from "../ui/dialog.js";
import { OTHER_LANGUAGE } from "../ui/language.js";
import { useLoad } from "../ui/loading.js";
import { useLocation } from "../ui/locations.js";
import { h, useState } from "../ui/preact.js";
import { useRoute } from "../ui/routes.js";
import { may, useSession } from "../ui/session.js";
import { texts } from "../ui/texts.js";
import { icon } from "./icons.js";
import { allowedViews, linksTo, viewNamed } from "./views.js";

const t = texts("menu");
const ui = texts("ui");

const RESTORE_SHOWN_MS = 30 * 24 * 3600 * 1000;

async function wasRestoredLately() {
  const time = may("report_restore") && (await call("GET", "/restore", { quiet: true })).restored_at;
  return Boolean(time && serverNow() - Date.parse(time) < RESTORE_SHOWN_MS);
}

/** @param {{ isUnfolded?: boolean, onChoose?: () => void }} props */
export function Menu({ isUnfolded, onChoose }) {
  const isRestored = useLoad(wasRestoredLately, [useSession().session?.role]).data;
  useLocation();
  const { parts } = useRoute();
  const current = viewNamed(parts[0]);
  const allowed = allowedViews().filter((view) => view.name !== "restore" || isRestored || view === current);
  /** @param {string} address @param {boolean} isCurrent */
  const linkTo = (address, isCurrent) => ({
    href: address,
    "aria-current": isCurrent ? /** @type {const} */ ("page") : undefined,
    onClick: onChoose,
  });
  const groups = [...new Set(allowed.map((view) => view.group))].map((group) => {
    const views = allowed.filter((view) => view.group === group);
    const isOpen = current?.group === group;
    // The group's own link leads to its first view, so a view of the same name needs no second one.
    const others = views
      .filter((view) => view.name !== group)
      .flatMap((view) => linksTo(view, parts))
      .map(({ address, title, isCurrent }) => h("li", null, h("a", linkTo(address, isCurrent), title)));
    return h(
      "li",
      { key: group, class: isOpen ? "open" : "" },
      h("a", linkTo(linksTo(views[0], parts)[0].address, current?.name === group), icon(group), t(group)),
      others.length > 0 && h("ul", { hidden: !(isOpen || isUnfolded) }, others),
    );
  });
  return h("nav", { class: "menu", "aria-label": ui("page_office") }, h("ul", null, groups));
}

export function MenuButton() {
  const [isOpen, setOpen] = useState(false);
  const onClose = () => setOpen(false);
  const look = { type: /** @type {const} */ ("button"), class: "bare" };
  return h(
    "div",
    { class: "drawer" },
    h(
      "button",
      { ...look, "aria-label": t("title"), "aria-haspopup": "dialog", onClick: () => setOpen(true) },
      icon("menu"),
    ),
    isOpen &&
      h(
        Dialog,
        { title: t("title"), closesOutside: true, onClose },
        h("button", { ...look, "aria-label": ui("close"), onClick: onClose }, icon("close")),
        h(Menu, { isUnfolded: true, onChoose: onClose }),
        h("a", { class: "button quiet", ...OTHER_LANGUAGE.link }, OTHER_LANGUAGE.name),
      ),
  );
}
