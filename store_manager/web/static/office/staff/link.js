import { Notice } from "../../ui/notice.js";
import { h } from "../../ui/preact.js";
import { texts } from "../../ui/texts.js";

const t = texts("staff");
const ui = texts("ui");

/** A link for another device, with its QR code. @param {{ link: { url: string, qr: string }, onClose: () => void }} props */
export const SharedLink = ({ link, onClose }) =>
  h(
    "div",
    { class: "stack" },
    h("p", null, t("link_text")),
    /^(localhost$|127\.|\[::1\])/.test(location.hostname) && h(Notice, { kind: "warn" }, t("link_is_local")),
    h("img", { class: "qr", src: link.qr, alt: t("qr") }),
    h("p", { class: "secret" }, link.url),
    h("div", { class: "buttons" }, h("button", { type: "button", onClick: onClose }, ui("close"))),
  );
