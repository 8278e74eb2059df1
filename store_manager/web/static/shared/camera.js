// Reads barcodes with the camera, where the browser can.

import { h, useEffect, useRef } from "../ui/preact.js";
import { texts } from "../ui/texts.js";

const t = texts("counter");

const EVERY_MS = 120;
const SAME_AGAIN_MS = 2000; // so long the same code in front of the camera counts as one scan
const FORMATS = ["ean_13", "ean_8", "upc_a", "upc_e", "code_128", "code_39", "itf", "qr_code"];

/** TypeScript has no types for this API. */
const detectorClass = () => /** @type {any} */ (globalThis).BarcodeDetector;

export const hasCamera = () => Boolean(detectorClass() && navigator.mediaDevices);

/** @param {HTMLVideoElement} video @param {(code: string) => void} onCode @param {AbortSignal} signal */
async function watch(video, onCode, signal) {
  const stream = await navigator.mediaDevices.getUserMedia({ video: { facingMode: "environment" } });
  try {
    video.srcObject = stream;
    const supported = await detectorClass().getSupportedFormats();
    const detector = new (detectorClass())({ formats: FORMATS.filter((format) => supported.includes(format)) });
    let last = { code: "", at: 0 };
    while (!signal.aborted) {
      const [barcode] = await detector.detect(video).catch(() => []);
      if (barcode) {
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

/** The camera runs for as long as its picture is drawn. @param {{onCode: (code: string) => void, onRefused: () => void, onClose: () => void}} props */
export function CameraPicture({ onCode, onRefused, onClose }) {
  const video = useRef(/** @type {HTMLVideoElement | null} */ (null));
  useEffect(() => {
    const stop = new AbortController();
    document.addEventListener("visibilitychange", onClose, { signal: stop.signal });
    watch(/** @type {HTMLVideoElement} */ (video.current), onCode, stop.signal).catch(() => {
      onRefused();
      onClose();
    });
    return () => stop.abort();
  }, []);
  return h("video", { ref: video, muted: true, autoplay: true, playsInline: true, "aria-label": t("camera") });
}
