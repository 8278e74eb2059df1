// The last day of each location's set-up. Only an owner can change it.

import { call } from "../../ui/api.js";
import { Dialog } from "../../ui/dialog.js";
import { Field, Form, useForm } from "../../ui/form.js";
import { date } from "../../ui/formats.js";
import { allLocations, isChain, loadLocations, worksAt } from "../../ui/locations.js";
import { Notice, notify } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { session } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Entry, entryList, opener, Section } from "../section.js";

/** @import { Place } from "../../ui/locations.js" */

const t = texts("settings");
const ui = texts("ui");

/** In a store without keys, everybody is an owner. @param {Place} place */
export const maySetUp = ({ location }) => (session()?.role ?? "owner") === "owner" && worksAt(location);

/** @param {{ opened?: string }} props `opened` is the code of the location whose dialog is open at first. */
export function SetUpDays({ opened }) {
  const [edited, edit] = useState(opened);
  /** @param {Place} place */
  function entry(place) {
    const lastDay = date(place.last_set_up_day);
    const day = place.set_up_until ? lastDay : t("usual_set_up_day", { day: lastDay });
    const label = [ui("edit"), t("set_up_until"), isChain() && place.name].filter(Boolean).join(" ");
    return h(
      Entry,
      { key: place.location, ...(isChain() ? { name: place.name, note: day } : { name: day }) },
      maySetUp(place) && opener(ui("edit"), () => edit(place.location), label),
    );
  }
  const place = allLocations().find((one) => one.location === edited && maySetUp(one));
  return h(
    Section,
    { title: t("set_up_until"), note: t("set_up_text") },
    entryList(allLocations().map(entry)),
    place && h(SetUpDialog, { place, onClose: () => edit(undefined) }),
  );
}

/** @param {{ place: Place, onClose: () => void }} props */
function SetUpDialog({ place, onClose }) {
  const form = useForm({ set_up_until: place.set_up_until });

  /** @param {import("../../ui/form.js").Values} values */
  async function onSubmit({ set_up_until }) {
    await call("PATCH", "/locations/{location}", { path: place, body: { set_up_until } });
    await loadLocations();
    notify(t("saved"));
    onClose();
  }

  return h(
    Dialog,
    { title: isChain() ? t("set_up_of", { name: place.name }) : t("set_up"), onClose },
    h(
      Form,
      { form, submit: ui("save"), onSubmit, onCancel: onClose },
      h("p", null, t("set_up_text")),
      h(Field, { name: "set_up_until", label: t("set_up_until"), kind: "date", hint: t("set_up_hint") }),
      h(Notice, { kind: "warn" }, t("set_up_warning")),
    ),
  );
}
