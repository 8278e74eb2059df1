// The camera's picture below the till's field.

import { CameraPicture } from "../../shared/camera.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";
import { iconButton } from "../icons.js";

const t = texts("counter");

/** @param {{till: import("../till.js").Till, onCode: (code: string) => void, onClose: () => void}} props */
export const Camera = ({ till, onCode, onClose }) =>
  h(
    "div",
    { class: "camera" },
    h(CameraPicture, { onCode, onClose, onRefused: (reason) => till.say(reason, "bad") }),
    iconButton("close", t("camera_close"), onClose),
  );
