// Opens the stock of a product that is scanned anywhere on the list's page, or with the camera.

import { beep } from "../../shared/beep.js";
import { CameraPicture, hasCamera } from "../../shared/camera.js";
import { Keystrokes, likeliest } from "../../shared/keystrokes.js";
import { call } from "../../ui/api.js";
import { notify } from "../../ui/notice.js";
import { h, useLayoutEffect, useRef, useState } from "../../ui/preact.js";
import { go } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";

const counter = texts("counter");

/** Tell whether the code has led to a product. A pack leads to its base product. @param {string} code */
async function open(code) {
  // The list searches for the same text, and shows why that fails.
  const scan = code && (await call("GET", "/products/scan", { query: { code } }).catch(() => null));
  if (scan) {
    go("stock", scan.product.pack_of ?? scan.product.product_id);
  }
  return Boolean(scan);
}

/** @param {(code: string) => void} onUnknown */
export function useScans(onUnknown) {
  const keys = useRef(new Keystrokes()).current;
  const [isCameraOn, setCameraOn] = useState(false);

  /** @param {string} code */
  async function take(code) {
    if (!(await open(code))) {
      beep("bad");
      onUnknown(code);
    }
  }

  /** @param {KeyboardEvent} event */
  function onKey(event) {
    const isInDialog = /** @type {Element} */ (event.target).closest("dialog");
    if (event.key === undefined || event.ctrlKey || event.metaKey || event.repeat || isInDialog) {
      return;
    }
    keys.note(event);
    const scan = ["Enter", "Tab"].includes(event.key) && keys.scanBefore(event.timeStamp);
    if (scan) {
      event.preventDefault();
      event.stopPropagation();
      take(likeliest(keys.readings(scan.text)));
      keys.clear();
    }
  }
  useLayoutEffect(() => {
    addEventListener("keydown", onKey, { capture: true });
    return () => removeEventListener("keydown", onKey, { capture: true });
  });

  const toggle = { type: /** @type {const} */ ("button"), onClick: () => setCameraOn(!isCameraOn) };
  const picture = {
    onCode: take,
    onRefused: (/** @type {string} */ failure) => notify(failure, "bad"),
    onClose: () => setCameraOn(false),
  };
  return {
    open,
    cameraButton: hasCamera() && h("button", toggle, counter(isCameraOn ? "camera_close" : "camera")),
    camera: isCameraOn && h("div", { class: "picker" }, h(CameraPicture, picture)),
  };
}
