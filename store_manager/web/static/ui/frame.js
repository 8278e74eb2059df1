// The frame of the till and the back office: the bar, and what is shown until somebody is signed in.

import { Entrance } from "../session/entrance.js";
import { Opening } from "../session/opening.js";
import { Who } from "../session/who.js";
import { abandonCalls, hooks, ROOT } from "./api.js";
import { confirm, Questions } from "./dialog.js";
import { OTHER_LANGUAGE, returnToChosenLanguage } from "./language.js";
import { Empty, Messages } from "./notice.js";
import { PAGES } from "./pages.js";
import { Fragment, h, render } from "./preact.js";
import { pageUrl } from "./routes.js";
import { loadSession, loadShop, may, mustSignIn, session, shop, useSession } from "./session.js";
import { texts } from "./texts.js";

/** @import { ComponentChildren, ComponentType } from "./preact.js" */
/** @typedef {ComponentType<{ page: string }>} PageBar */

const t = texts("ui");

/**
 * Draw a page. With a remembered session, it does not wait for the server.
 * @param {string} page @param {ComponentType} App @param {PageBar} [PageBar] The page's own bar.
 */
export async function start(page, App, PageBar = Bar) {
  if (returnToChosenLanguage()) {
    return;
  }
  addEventListener("hashchange", abandonCalls);
  hooks.bookAgain = () =>
    confirm({
      title: t("booked_before"),
      text: t("booked_before_text"),
      action: t("book_again"),
      cancel: t("keep_one"),
    });
  const isRemembered = Boolean((session() || mustSignIn()) && shop());
  const loading = Promise.all([loadSession(), isRemembered && loadShop()]);
  if (!isRemembered) {
    await loading;
  }
  render(h(Frame, { page, App, PageBar }), /** @type {HTMLElement} */ (document.getElementById("app")));
}

/** @param {{ page: string, App: ComponentType, PageBar: PageBar }} props */
function Frame({ page, App, PageBar }) {
  const state = useSession();
  // The first price fixes the currency for good, so no view opens before an owner has confirmed it.
  const View = state.shop?.needs_opening && page !== "sign-in" ? Unopened : App;
  return h(
    Fragment,
    null,
    h(PageBar, { page }),
    state.session || page === "sign-in" ? h(View, null) : h(Closed, { mustSignIn: state.mustSignIn }),
    h(Messages, null),
    h(Questions, null),
  );
}

/** @param {{ page: string, menu?: ComponentChildren, children?: ComponentChildren }} props `menu` comes before the shop's name, and `children` after it. */
export function Bar({ page, menu, children }) {
  const links = PAGES.filter(([name, operation]) => name !== page && may(operation)).map(([name]) =>
    h(
      "a",
      { href: pageUrl(`/${name}`), class: "button quiet" },
      t(`page_${name}`),
      h(
        "svg",
        { class: "page-arrow", viewBox: "0 0 16 16", "aria-hidden": "true" },
        h("path", { d: "M4.5 11.5l7-7M6 4.5h5.5V10" }),
      ),
    ),
  );
  return h(
    "header",
    { class: "bar frame" },
    h("button", { type: "button", class: "skip quiet", onClick: focusMain }, t("skip")),
    menu,
    h(
      "a",
      { class: "home", href: pageUrl("/") },
      h("img", { src: `${ROOT}/static/shop/icon.svg`, alt: "", width: 24, height: 24 }),
      h("span", null, shop()?.name || "Store Manager"),
    ),
    children,
    h("nav", { class: "pages", "aria-label": t("pages") }, links),
    h(Who, null),
    h("a", { class: "language", ...OTHER_LANGUAGE.link }, OTHER_LANGUAGE.name),
  );
}

/** Move the keyboard's focus to the view. */
export function focusMain() {
  const main = document.querySelector("main");
  main?.setAttribute("tabindex", "-1");
  main?.focus({ preventScroll: true });
}

function Unopened() {
  const [settings, opened] = [texts("settings"), shop()];
  return h(
    "main",
    { id: "main", class: "entrance opening card stack" },
    h("h1", null, settings("opening")),
    opened && may("change_shop")
      ? h(Opening, { shop: opened })
      : h(Empty, { title: settings("not_open") }, h("button", { type: "button", onClick: loadShop }, t("retry"))),
  );
}

/** @param {{ mustSignIn: boolean }} props */
function Closed({ mustSignIn }) {
  if (mustSignIn) {
    return h("main", { class: "entrance card stack" }, h("h1", null, t("signed_out")), h(Entrance, null));
  }
  return h(
    "main",
    { class: "page" },
    h("h1", { class: "unseen" }, "Store Manager"),
    h(Empty, { title: t("unreachable") }, h("button", { type: "button", onClick: loadSession }, t("retry"))),
  );
}
