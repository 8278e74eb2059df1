import { confirm } from "./dialog.js";
import { useLayoutEffect } from "./preact.js";
import { texts } from "./texts.js";

const t = texts("ui");

const askAboutForm = () => confirm({ title: t("leave_question"), action: t("leave"), isDanger: true });

/** Go to an address as a link does, so that a view with something unsaved asks first. @param {string} address */
export function follow(address) {
  const link = document.body.appendChild(document.createElement("a"));
  link.href = address;
  link.click();
  link.remove();
}

/** Ask before a link leads away from something unsaved. @param {boolean} hasChanges @param {() => Promise<boolean>} [ask] */
export function useLeaveQuestion(hasChanges, ask = askAboutForm) {
  useLayoutEffect(() => {
    /** @param {MouseEvent} event */
    async function onClick(event) {
      const link = /** @type {Element} */ (event.target).closest("a");
      if (link && link.href !== location.href && hasChanges && !(event.ctrlKey || event.metaKey || event.shiftKey)) {
        event.preventDefault();
        if (await ask()) {
          location.assign(link.href);
        }
      }
    }
    addEventListener("click", onClick);
    return () => removeEventListener("click", onClick);
  }, [hasChanges]);
}
