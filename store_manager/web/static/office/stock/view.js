// The stock: the list, one product, and what expires soon.

import { useLocation } from "../../ui/locations.js";
import { h, useLayoutEffect } from "../../ui/preact.js";
import { href } from "../../ui/routes.js";
import { Expiring } from "../expiry/list.js";
import { StockList } from "./list.js";
import { OneStock } from "./one.js";

/** @param {import("../../ui/routes.js").Route} route */
export function View({ parts: [part] }) {
  const location = useLocation();
  if (part === "expiring") {
    return h(Expiring, { location });
  }
  if (part === "all") {
    return h(ToAllProducts, null);
  }
  return part ? h(OneStock, { key: `${part} ${location}`, productId: part, location }) : h(StockList, { location });
}

/** Bookmarks of #/stock/all lead to the list with that filter. */
function ToAllProducts() {
  useLayoutEffect(() => location.replace(`${href("stock")}?show=all`), []);
  return null;
}
