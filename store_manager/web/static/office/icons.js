// The small pictures of the back office, which say nothing to a screen reader.

import { h } from "../ui/preact.js";

const PATHS = {
  menu: "M4 7h16M4 12h16M4 17h16",
  close: "M6 6l12 12M18 6L6 18",
  search: "M17.5 11a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M15.8 15.8L20 20",
  plus: "M12 5v14M5 12h14",
  next: "M9.5 6l6 6-6 6",
  again: "M19.5 12a7.5 7.5 0 1 1-2.4-5.5L19.5 9M19.5 4v5h-5",
  home: "M3.5 11.5L12 4l8.5 7.5M6 9.5V20h4v-5.5h4V20h4V9.5",
  products: "M4 4h7.5l8.5 8.5-7.5 7.5L4 11.5zM8.4 8.4h.2",
  stock: "M4 8l8-4 8 4v8l-8 4-8-4zM4 8l8 4 8-4M12 12v8",
  sales: "M6 3h12v18l-2-1.6-2 1.6-2-1.6-2 1.6-2-1.6-2 1.6zM9 8h6M9 12h6",
  customers:
    "M12.5 8a3.2 3.2 0 1 1-6.4 0 3.2 3.2 0 0 1 6.4 0M3 20a6.3 6 0 0 1 12.6 0M15.5 5a3.2 3.2 0 0 1 0 6M18 14.8a6 6 0 0 1 3 5.2",
  reports: "M4 4v16h16M8.5 16v-4M13 16V8M17.5 16v-6",
  setup:
    "M4 7h9M18 7h2M4 17h2M11 17h9M18 7a2.5 2.5 0 1 1-5 0 2.5 2.5 0 0 1 5 0M11 17a2.5 2.5 0 1 1-5 0 2.5 2.5 0 0 1 5 0",
  file: "M6 3h8l4 4v14H6zM14 3v4h4M9 12h6M9 16h6",
  upload: "M12 16V4M7.5 8.5L12 4l4.5 4.5M4 15v5h16v-5",
  download: "M12 4v12M7.5 11.5L12 16l4.5-4.5M4 15v5h16v-5",
  check: "M5 12.5l4.5 4.5L19 7.5",
  scan: "M4 8V5h3M17 5h3v3M20 16v3h-3M7 19H4v-3M8 9v6M11 9v6M13.5 9v6M16 9v6",
  find: "M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M15.2 15.2L20 20",
  camera: "M3.5 7.5h4L9 5h6l1.5 2.5h4V19h-17zM15.3 13a3.3 3.3 0 1 1-6.6 0 3.3 3.3 0 0 1 6.6 0",
  pencil: "M4 20l1-4.5L16 4.5 19.5 8 8.5 19zM13.5 7l3.5 3.5",
  bag: "M5.5 8h13l1 12h-15zM9 11V7a3 3 0 0 1 6 0v4",
  truck:
    "M5 17H3V6h11v11H9M14 9.5h4l3 3.5v4h-2M9 17a2 2 0 1 1-4 0 2 2 0 0 1 4 0M19 17a2 2 0 1 1-4 0 2 2 0 0 1 4 0M14 17h1",
  payments: "M3 6h18v12H3zM3 10h18M6.5 14.5h4",
  gift: "M4 8h16v4H4zM5.5 12v8h13v-8M12 8v12M12 8C8 8 6.5 4 9 4c2 0 3 4 3 4s1-4 3-4c2.5 0 1 4-3 4",
  percent: "M18 6L6 18M9.5 7.5a2 2 0 1 1-4 0 2 2 0 0 1 4 0M18.5 16.5a2 2 0 1 1-4 0 2 2 0 0 1 4 0",
  warning: "M12 4l9 16H3zM12 10v4.5M12 17.2v.1",
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export const icon = (name) =>
  h("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: PATHS[name] }));
