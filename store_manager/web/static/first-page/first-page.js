// Opens the steps for this kind of device, and tells when the device trusts the store. It stands inside its page.

const RETRY_MS = 2000;

const { userAgent, maxTouchPoints } = navigator;
// Safari on an iPad calls itself a Macintosh.
const isApple = /iPad|iPhone/.test(userAgent) || (/Macintosh/.test(userAgent) && maxTouchPoints > 1);
const kind = isApple ? "ipad" : /Android/.test(userAgent) ? "android" : "computer";
document.getElementById(kind)?.setAttribute("open", "");

const trust = /** @type {HTMLElement} */ (document.getElementById("trust"));

/** @param {boolean} isFirst A device that has only just got the certificate stays, and reads the next step. */
async function checkTrust(isFirst) {
  const { url = "", yes = "", till = "" } = trust.dataset;
  try {
    await fetch(url, { mode: "no-cors", cache: "no-store", signal: AbortSignal.timeout?.(5 * RETRY_MS) });
    if (isFirst && till) location.replace(till);
    trust.className = "notice good";
    trust.textContent = yes;
    document.getElementById("trust-help")?.remove();
  } catch {
    setTimeout(() => checkTrust(false), RETRY_MS);
  }
}

checkTrust(true);

export {};
