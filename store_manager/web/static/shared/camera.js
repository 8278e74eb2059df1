// Reads barcodes with the camera.

import { Mistake } from "../ui/errors.js";
import { h, useEffect, useRef } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

const t = texts("counter");

const EVERY_MS = 120;
const SAME_AGAIN_MS = 2000; // so long the same code in front of the camera counts as one scan
const FORMATS = ["ean_13", "ean_8", "upc_a", "upc_e", "code_128", "code_39", "itf", "qr_code"];
/** By default, the library would load its decoder from a public host. */
const DECODER_OPTIONS = { locateFile: () => new URL("../vendor/zxing_reader.wasm", import.meta.url).href };
/** A detector may fail for one frame, as while the picture starts. */
const MAX_FAILURES = 25;

/** Browsers offer the camera only over HTTPS and on this machine. */
export const hasCamera = () => Boolean(navigator.mediaDevices);

/** Return the browser's own detector, or else that of a library of 1 MB. TypeScript has no types for either. */
async function createDetector() {
  const Own = /** @type {any} */ (globalThis).BarcodeDetector;
  /** @type {string[]} */
  const supported = (await Own?.getSupportedFormats()) ?? [];
  if (supported.includes("ean_13")) {
    return new Own({ formats: FORMATS.filter((format) => supported.includes(format)) });
  }
  const library = await import(new URL("../vendor/barcode-detector.js", import.meta.url).href);
  await library.prepareZXingModule({ overrides: DECODER_OPTIONS, fireImmediately: true });
  return new library.BarcodeDetector({ formats: FORMATS });
}

/** @param {HTMLVideoElement} video @param {(code: string) => void} onCode @param {AbortSignal} signal */
async function watch(video, onCode, signal) {
  const wanted = { video: { facingMode: "environment", width: { ideal: 1280 } } };
  const stream = await navigator.mediaDevices.getUserMedia(wanted).catch(() => {
    throw new Mistake(t("camera_refused"));
  });
  try {
    video.srcObject = stream;
    const detector = await createDetector();
    let failures = 0;
    let last = { code: "", at: 0 };
    while (!signal.aborted) {
      const found = await detector.detect(video).catch(() => undefined);
      failures = found || video.readyState < video.HAVE_CURRENT_DATA ? 0 : failures + 1;
      if (failures > MAX_FAILURES) {
        throw new Mistake(t("camera_failed"));
      }
      const barcode = found?.[0];
      if (barcode && !signal.aborted) {
        if (barcode.rawValue !== last.code || performance.now() - last.at > SAME_AGAIN_MS) {
          navigator.vibrate?.(40);
          onCode(barcode.rawValue);
        }
        last = { code: barcode.rawValue, at: performance.now() };
      }
      await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
    }
  } finally {
    for (const track of stream.getTracks()) {
      track.stop();
    }
  }
}

/** The camera runs for as long as its picture is drawn. @param {{onCode: (code: string) => void, onRefused: (reason: string) => void, onClose: () => void}} props */
export function CameraPicture({ onCode, onRefused, onClose }) {
  const video = useRef(/** @type {HTMLVideoElement | null} */ (null));
  useEffect(() => {
    const stop = new AbortController();
    document.addEventListener("visibilitychange", onClose, { signal: stop.signal });
    watch(/** @type {HTMLVideoElement} */ (video.current), onCode, stop.signal).catch((error) => {
      onRefused(error instanceof Mistake ? error.message : t("camera_failed"));
      onClose();
    });
    return () => stop.abort();
  }, []);
  return h("video", { ref: video, muted: true, autoplay: true, playsInline: true, "aria-label": t("camera") });
}
