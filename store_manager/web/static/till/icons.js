// Small pictures, which say nothing to a screen reader.

import { h } from "../ui/preact.js";

const PATHS = {
  minus: "M5 12h14",
  plus: "M5 12h14M12 5v14",
  close: "M6 6l12 12M18 6L6 18",
  percent: "M18 6L6 18M9 7a2 2 0 1 1-4 0 2 2 0 0 1 4 0M19 17a2 2 0 1 1-4 0 2 2 0 0 1 4 0",
  camera: "M4 8V5h3M17 5h3v3M20 16v3h-3M7 19H4v-3M8 9v6M11 9v6M13.5 9v6M16 9v6",
  sale: "M6 3h12v18l-2-1.6-2 1.6-2-1.6-2 1.6-2-1.6-2 1.6zM9 8h6M9 12h6",
  stock: "M4 8l8-4 8 4v8l-8 4-8-4zM4 8l8 4 8-4M12 12v8",
  orders: "M6 8h12l1 12H5zM9 8V7a3 3 0 0 1 6 0v1",
  shift: "M4 12h16v7H4zM7 12l1-7h8l1 7M10 15.5h4",
  office: "M5 20V12M12 20V5M19 20v-6",
  star: "M12 4l2.5 5.2 5.5.8-4 4 1 5.6-5-2.7-5 2.7 1-5.6-4-4 5.5-.8z",
  lock: "M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3",
  online: "M3 9.5a13 13 0 0 1 18 0M6 13a8.5 8.5 0 0 1 12 0M9 16.3a4.2 4.2 0 0 1 6 0M12 19.5v.01",
  offline: "M3 9.5a13 13 0 0 1 18 0M6 13a8.5 8.5 0 0 1 12 0M9 16.3a4.2 4.2 0 0 1 6 0M5 4l14 16",
  up: "M6 15l6-6 6 6",
  down: "M6 9l6 6 6-6",
  bin: "M5 7h14M10 7V4h4v3M7 7l1 13h8l1-13M10.5 11v5M13.5 11v5",
  person: "M15.5 8a3.5 3.5 0 1 1-7 0 3.5 3.5 0 0 1 7 0M5 20a7 6 0 0 1 14 0",
  gift: "M4 8h16v4H4zM6 12v8h12v-8M12 8v12M12 8C8 8 7 4 9.5 4S12 8 12 8s0-4 2.5-4S16 8 12 8",
  tag: "M4 4h7l9 9-7 7-9-9zM8 8v.01",
  pause: "M9 6v12M15 6v12",
  clock: "M20 12a8 8 0 1 1-16 0 8 8 0 0 1 16 0M12 8v4l3 2",
  shops: "M4 10l1.5-5h13L20 10zM5.5 10v9h13v-9M10 19v-5h4v5",
  more: "M4 12a1 1 0 1 0 0-.01M11 12a1 1 0 1 0 0-.01M18 12a1 1 0 1 0 0-.01",
  left: "M15 6l-6 6 6 6",
  cash: "M2.5 6.5h19v11h-19zM14.5 12a2.5 2.5 0 1 1-5 0 2.5 2.5 0 0 1 5 0M6 12v.01M18 12v.01",
  card: "M5 5.5h14a2 2 0 0 1 2 2v9a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2v-9a2 2 0 0 1 2-2M3 10h18M6.5 14.5h4",
  voucher: "M3 6.5h18V10a2 2 0 0 0 0 4v3.5H3V14a2 2 0 0 0 0-4zM9 10.5h6M9 13.5h4",
  wallet: "M17 8V5H6a1.5 1.5 0 0 0 0 3h14v11H6.5a2 2 0 0 1-2-2V6.5M16 13.5v.01",
  split: "M12 20v-7L5 6M12 13l7-7M5 10.5V6h4.5M19 10.5V6h-4.5",
  note: "M5 4h14v10l-6 6H5zM19 14h-6v6M8.5 8h7M8.5 11.5h4",
  pencil: "M5 19l1-4L16 5l3 3L9 18zM14 7l3 3",
  check: "M5 12.5l4.5 4.5L19 7.5",
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export const icon = (name) =>
  h("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: PATHS[name] }));

/** @param {IconName} name @param {string} label @param {() => unknown} onClick */
export const iconButton = (name, label, onClick) =>
  h("button", { type: "button", class: "quiet step", "aria-label": label, title: label, onClick }, icon(name));
