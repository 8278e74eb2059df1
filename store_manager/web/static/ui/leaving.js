import { confirm } from "./dialog.js";
import { useLayoutEffect } from "./preact.js";
import { texts } from "./texts.js";

const t = texts("ui");

/** Ask before a link leads away from a form with unsaved changes. @param {boolean} hasChanges */
export function useLeaveQuestion(hasChanges) {
  useLayoutEffect(() => {
    /** @param {MouseEvent} event */
    async function onClick(event) {
      const link = /** @type {Element} */ (event.target).closest("a");
      if (link && hasChanges && !(event.ctrlKey || event.metaKey || event.shiftKey)) {
        event.preventDefault();
        if (await confirm({ title: t("leave_question"), action: t("leave"), isDanger: true })) {
          location.assign(link.href);
        }
      }
    }
    addEventListener("click", onClick);
    return () => removeEventListener("click", onClick);
  }, [hasChanges]);
}
