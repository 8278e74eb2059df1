// Keeps scanners and double taps from doing what nobody meant.

const DOUBLE_TAP_MS = 500;
const DOUBLE_TAP_PX = 24;

/** Go to a field, but not on a phone, whose keyboard would cover half of the page. @param {HTMLElement | null} field */
export function focusField(field = document.getElementById("code")) {
  // A scan that has begun must arrive in one piece.
  const isScanning = document.querySelector("#code:focus:not(:placeholder-shown)");
  if (!isScanning && !matchMedia("(pointer: coarse)").matches) {
    field?.focus({ preventScroll: true });
  }
}

/** Ignore the second half of a double tap if it hits another control, or one with `data-once`. */
export function guardDoubleTaps() {
  /** @type {{event: MouseEvent, control: Element | null, dialog: HTMLDialogElement | null} | undefined} */
  let last;
  /** @param {MouseEvent} event */
  function onClick(event) {
    const target = /** @type {Element} */ (event.target);
    const control = target.closest("button, a, summary");
    // Safari does not count taps in `detail`, and no browser counts the second click of a mouse that has slipped.
    const isAfterDialog = event.detail > 0 && last?.dialog?.open === false;
    // Cash and Card appear where Pay was.
    const isInPlaceOfLast = event.detail > 0 && last?.control?.isConnected === false && control?.closest(".payment");
    const isSecondTap =
      last !== undefined &&
      (isAfterDialog || isInPlaceOfLast || /** @type {PointerEvent} */ (event).pointerType === "touch") &&
      event.timeStamp - last.event.timeStamp < DOUBLE_TAP_MS &&
      Math.hypot(event.clientX - last.event.clientX, event.clientY - last.event.clientY) < DOUBLE_TAP_PX;
    if (
      (event.detail > 1 || isSecondTap) &&
      control &&
      !last?.control?.matches(".key") && // a key changes no view, and fast fingers go on to its neighbour
      (control !== last?.control || control.hasAttribute("data-once"))
    ) {
      event.preventDefault();
      event.stopPropagation();
    } else {
      last = { event, control, dialog: target.closest("dialog") };
    }
  }
  document.addEventListener("click", onClick, { capture: true });
  document.addEventListener(
    "keydown",
    () => {
      last = undefined;
    },
    { capture: true },
  );
}

/**
 * A scanner types wherever the focus is. Outside a field, its first character moves on to the scan field. In a dialog,
 * its Enter must not press the focused button, so the scan is reported as missed.
 * @param {import("../shared/keystrokes.js").Keystrokes} keys @param {(text: string) => void} onMissed
 */
export function guardScans(keys, onMissed) {
  let stray = "";
  /** @param {KeyboardEvent} event */
  function onKey(event) {
    const target = /** @type {Element} */ (event.target);
    if (event.ctrlKey || event.metaKey || event.key === undefined || event.key === "Shift") {
      return;
    }
    if (!target.matches("[type=password], .pin")) {
      keys.note(event);
    }
    const isStray =
      event.key.length === 1 && event.key !== " " && !target.matches("input:not([type=radio]), textarea, select");
    if (isStray && !document.querySelector("dialog:modal")) {
      document.getElementById("code")?.focus();
    } else if (["Enter", "Tab"].includes(event.key) && stray.length > 6) {
      event.preventDefault();
      onMissed(stray);
    }
    stray = isStray && document.querySelector("dialog:modal") ? stray + event.key : "";
  }
  document.addEventListener("keydown", onKey, { capture: true });
}
