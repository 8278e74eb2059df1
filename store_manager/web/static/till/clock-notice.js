// Warns if the clock or the time zone of this device differs from that of its location.

import { serverNow } from "../ui/api.js";
import { timezoneOf } from "../ui/formats.js";
import { Notice } from "../ui/notice.js";
import { h, useMemo, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";
import { compareWithShop } from "./clock-checks.js";

const t = texts("counter");

/** @param {{till: import("./till.js").Till}} props */
export function ClockNotice({ till }) {
  const [understood, setUnderstood] = useState("");
  const [timezone, minute] = [timezoneOf(till.location), Math.floor(Date.now() / 60_000)];
  // Formats of dates are slow to make, and each scan draws this again.
  const warnings = useMemo(() => {
    const device = { now: Date.now(), timezone: Intl.DateTimeFormat().resolvedOptions().timeZone };
    return compareWithShop(device, { now: serverNow(), timezone: timezone ?? device.timezone });
  }, [timezone, minute, Math.round((serverNow() - Date.now()) / 1000)]);
  const kinds = warnings.map(([name]) => name).join();
  return (
    warnings.length > 0 &&
    kinds !== understood &&
    h(
      Notice,
      { kind: "warn" },
      warnings.map(([name, values]) => h("p", null, t(name, values))),
      h("button", { type: "button", class: "quiet", onClick: () => setUnderstood(kinds) }, t("understood")),
    )
  );
}
