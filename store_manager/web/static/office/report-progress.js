// Shows how far the store is with the long reports, the backup or the undo that the page waits for.

import { hooks, url } from "../ui/api.js";
import { h, useLayoutEffect, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

/** @typedef {{ percent: number, text: string }} Work */

export function ReportProgress() {
  const [shown, setShown] = useState(/** @type {Work | undefined} */ (undefined));
  useLayoutEffect(() => {
    /** @type {Map<string, Work>} */
    const running = new Map();
    hooks.progress = (address, percent, text) => {
      if (percent === null) {
        running.delete(address);
      } else {
        const name = address === url("/backup") ? "backup_progress" : "report_progress";
        running.set(address, { percent, text: text ?? texts("ui")(name, { percent }) });
      }
      setShown([...running.values()].sort((one, other) => one.percent - other.percent)[0]);
    };
  }, []);
  if (!shown) {
    return null;
  }
  return h(
    "div",
    { class: "report-progress" },
    h("p", { role: "status" }, shown.text),
    h("progress", { "aria-label": shown.text, max: 100, value: shown.percent }),
  );
}
