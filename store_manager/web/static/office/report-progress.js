// Shows how far the store is with the long reports that the page waits for.

import { hooks } from "../ui/api.js";
import { h, useLayoutEffect, useState } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

export function ReportProgress() {
  const [percent, setPercent] = useState(Infinity);
  useLayoutEffect(() => {
    /** @type {Map<string, number>} */
    const running = new Map();
    hooks.progress = (address, done) => {
      if (done === null) {
        running.delete(address);
      } else {
        running.set(address, done);
      }
      setPercent(Math.min(...running.values()));
    };
  }, []);
  if (percent === Infinity) {
    return null;
  }
  const text = texts("ui")("report_progress", { percent });
  return h(
    "div",
    { class: "report-progress" },
    h("p", { role: "status" }, text),
    h("progress", { "aria-label": text, max: 100, value: percent }),
  );
}
