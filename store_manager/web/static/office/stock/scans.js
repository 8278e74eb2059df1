// Opens the stock of a product that is scanned anywhere on the list's page, or with the camera.

import { beep } from "../../shared/beep.js";
import { CameraPicture, hasCamera } from "../../shared/camera.js";
import { call } from "../../ui/api.js";
import { notify } from "../../ui/notice.js";
import { h, useLayoutEffect, useRef, useState } from "../../ui/preact.js";
import { go, parseRoute } from "../../ui/routes.js";
import { texts } from "../../ui/texts.js";
import { KeyReader } from "../search/keys.js";

const counter = texts("counter");

/** Tell whether the code has led to a product. A pack leads to its base product. @param {string} code */
async function open(code) {
  const [view] = parseRoute(location.hash).parts;
  // The list searches for the same text, and shows why that fails.
  const scan = code && (await call("GET", "/products/scan", { query: { code } }).catch(() => null));
  // A late response does not fetch back somebody who has gone to another view.
  if (scan && parseRoute(location.hash).parts[0] === view) {
    go("stock", scan.product.pack_of ?? scan.product.product_id);
  }
  return Boolean(scan);
}

/** @param {(code: string) => void} onUnknown */
export function useScans(onUnknown) {
  const keys = useRef(new KeyReader()).current;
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
    const code = event.key !== undefined && !isInDialog && keys.read(event);
    if (code) {
      event.preventDefault();
      event.stopPropagation();
      take(code);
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
