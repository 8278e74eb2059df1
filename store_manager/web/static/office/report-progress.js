// Shows how far the store is with the long reports or the backup that the page waits for.

import { hooks, url } from "../ui/api.js";
import { h, useLayoutEffect, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

export function ReportProgress() {
  const [{ percent, isBackup }, setShown] = useState({ percent: Infinity, isBackup: false });
  useLayoutEffect(() => {
    /** @type {Map<string, number>} */
    const running = new Map();
    hooks.progress = (address, done) => {
      if (done === null) {
        running.delete(address);
      } else {
        running.set(address, done);
      }
      const least = Math.min(...running.values());
      setShown({ percent: least, isBackup: running.get(url("/backup")) === least });
    };
  }, []);
  if (percent === Infinity) {
    return null;
  }
  const text = texts("ui")(isBackup ? "backup_progress" : "report_progress", { percent });
  return h(
    "div",
    { class: "report-progress" },
    h("p", { role: "status" }, text),
    h("progress", { "aria-label": text, max: 100, value: percent }),
  );
}
