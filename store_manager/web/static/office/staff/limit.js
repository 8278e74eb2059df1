// The locations to which a person or a key is limited. A single shop sees nothing of this.

import { Field } from "../../ui/form.js";
import { allLocations, isChain, locationName, worksAt } from "../../ui/locations.js";
import { h } from "../../ui/preact.js";
import { session } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { ALL } from "../scope.js";

/** @import { Values } from "../../ui/form.js" */

const t = texts("staff");

/** Return the first values of `limitFields`. New access begins with the caller's own limit. @param {string[] | null} [limit] */
export const limitValues = (limit = session()?.locations) =>
  Object.fromEntries((limit ?? []).map((location) => [`at ${location}`, true]));

/** Return the ticked locations for a request. @param {Values} values */
export const readLimit = (values) =>
  isChain() ? allLocations().flatMap(({ location }) => (values[`at ${location}`] ? [location] : [])) : undefined;

/** @param {Values} values */
export const limitFields = (values) =>
  isChain() &&
  h(
    "fieldset",
    { class: "field" },
    h("legend", null, t("works_at")),
    allLocations()
      .filter(({ location, closed }) => `at ${location}` in values || (!closed && worksAt(location)))
      .map(({ location, name }) => h(Field, { key: location, name: `at ${location}`, label: name, kind: "checkbox" })),
    worksAt(ALL) && h("span", { class: "hint" }, t("works_at_hint")),
  );

/** @param {string[] | null} limit */
export const describeLimit = (limit) => isChain() && (limit?.map(locationName).join(", ") || t("everywhere"));
