// The views of the back office, in the order of the menu. The first one that a role may use is where it lands.

/** @import { ComponentType } from "../ui/preact.js" */
/** @import { Route } from "../ui/routes.js" */
/** @import { Operation } from "../ui/schema.js" */
/**
 * @typedef {object} Entry
 * @property {string} name The first part of its routes, and the area of texts whose `title` the menu shows.
 * @property {Operation} needs
 * @property {boolean} [needsChain] A shop with one location does not have the view.
 * @property {boolean} [needsMail] A store without a mail server does not have the view.
 * @property {() => Promise<{ View: ComponentType<Route> }>} load
 */

/** @type {Entry[]} */
export const VIEWS = [
  { name: "home", needs: "report_sales_by_day", load: () => import("./home/view.js") },
  // Goods
  { name: "products", needs: "list_products", load: () => import("./products/view.js") },
  { name: "prices", needs: "batch_prices", load: () => import("./prices/view.js") },
  { name: "stock", needs: "report_low_stock", load: () => import("./stock/view.js") },
  { name: "delivery", needs: "batch_adjustments", load: () => import("./delivery/view.js") },
  { name: "transfers", needs: "list_transfers", needsChain: true, load: () => import("./transfers/view.js") },
  { name: "purchases", needs: "list_purchase_orders", load: () => import("./purchases/view.js") },
  { name: "suppliers", needs: "create_supplier", load: () => import("./suppliers/view.js") },
  { name: "stocktake", needs: "batch_counts", load: () => import("./stocktake/view.js") },
  { name: "labels", needs: "draw_barcode", load: () => import("./labels/view.js") },
  // Selling
  { name: "sales", needs: "list_orders", load: () => import("./sales/view.js") },
  { name: "customers", needs: "list_users", load: () => import("./customers/view.js") },
  { name: "gift-cards", needs: "find_gift_card", load: () => import("./gift-cards/view.js") },
  { name: "reports", needs: "report_sales_by_day", load: () => import("./reports/view.js") },
  { name: "import", needs: "list_products", load: () => import("./import/view.js") },
  // The shop
  { name: "staff", needs: "list_staff", load: () => import("./staff/view.js") },
  { name: "webhooks", needs: "list_webhooks", load: () => import("./webhooks/view.js") },
  { name: "changes", needs: "list_changes", load: () => import("./changes/view.js") },
  { name: "mails", needs: "list_mails", needsMail: true, load: () => import("./mails/view.js") },
  { name: "settings", needs: "change_shop", load: () => import("./settings/view.js") },
  { name: "restore", needs: "report_restore", load: () => import("./restore/view.js") },
  { name: "state", needs: "get_health", load: () => import("./state/view.js") },
];
