// Keeps what a scanner types while the till loads. It imports nothing, so the page can run it before all other scripts.

/** @type {KeyboardEvent[]} */
const pressed = [];

/** @param {KeyboardEvent} event */
function keep(event) {
  if (!event.ctrlKey && !event.metaKey && /^(.|Enter|Tab)$/.test(event.key)) {
    event.preventDefault(); // a Tab would leave the empty page
    pressed.push(event);
  }
}
document.addEventListener("keydown", keep);

/**
 * Pass the kept scans on, and leave an unfinished one in the scan field. A till that asks to sign in takes none.
 * @param {import("../../shared/keystrokes.js").Keystrokes} keys @param {(text: string) => unknown} onScan
 */
export function replayEarlyKeys(keys, onScan) {
  document.removeEventListener("keydown", keep);
  const field = /** @type {HTMLInputElement | null} */ (document.getElementById("code"));
  let text = "";
  for (const event of field ? pressed : []) {
    keys.note(event);
    if (event.key.length === 1) {
      text += event.key;
    } else if (text.trim()) {
      onScan(text);
      text = "";
    }
  }
  if (field && text) {
    field.value = text;
    field.focus();
  }
}
