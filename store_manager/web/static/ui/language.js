// Offers the other language, and remembers the one that was chosen on this device.

import { ROOT } from "./api.js";
import { language } from "./texts.js";

const STORAGE_KEY = `${ROOT}/language`;

const other = language === "en" ? "fr" : "en";

/** Its name, and the properties of a link to the same view in it. */
export const OTHER_LANGUAGE = {
  name: other === "en" ? "English" : "Français",
  link: {
    href: `?lang=${other}`,
    lang: other,
    hreflang: other,
    onClick(/** @type {Event} */ event) {
      /** @type {HTMLAnchorElement} */ (event.currentTarget).hash = location.hash;
    },
  },
};

/** Load the page again in the remembered language, unless its address names one. Tell whether it does so. */
export function returnToChosenLanguage() {
  const address = new URL(location.href);
  const chosen = localStorage.getItem(STORAGE_KEY);
  // An installed app starts with the language in which it was installed.
  const isAppStart = matchMedia("(display-mode: standalone)").matches && history.length === 1;
  const asked = address.searchParams.get("lang");
  if (asked && !(isAppStart && chosen)) {
    localStorage.setItem(STORAGE_KEY, language);
  } else if (chosen && chosen !== language && chosen !== asked) {
    address.searchParams.set("lang", chosen);
    location.replace(address);
    return true;
  }
  return false;
}
