import { PAGES, TECHNICAL_PAGES } from "../ui/pages.js";
import { loadSession, may, session } from "../ui/session.js";

// Swagger UI was here once: links into it, such as /#/orders/place_order, lead on to where it is now.
if (location.hash.startsWith("#/")) {
  location.replace(document.getElementById("doc").href + location.hash);
}

// Somebody who is signed in sees only the pages that their role may use.
await loadSession();
for (const [name] of [...PAGES, ...TECHNICAL_PAGES].filter(([, operation]) => session() && !may(operation))) {
  for (const link of document.querySelectorAll("a")) {
    if (link.pathname.endsWith(`/${name}`)) {
      (link.closest("li") ?? link).hidden = true;
    }
  }
}
