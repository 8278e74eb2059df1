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
  reports: "M5 20V12M12 20V5M19 20v-6",
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export const icon = (name) =>
  h("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: PATHS[name] }));

/** @param {IconName} name @param {string} label @param {() => unknown} onClick */
export const iconButton = (name, label, onClick) =>
  h("button", { type: "button", class: "quiet step", "aria-label": label, title: label, onClick }, icon(name));
