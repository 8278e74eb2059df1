import { call, url } from "../../ui/api.js";
import { h } from "../../ui/preact.js";
import { loadShop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Picture } from "../products/photo.js";

/** @import { Shop } from "./editing.js" */

/** The part after # makes the browser load a replaced logo again. @param {Shop} shop */
export const logoUrl = (shop) => `${url("/shop/logo")}#${shop.logo_id}`;

/** @param {{ shop: Shop }} props */
export const Logo = ({ shop }) =>
  h(Picture, {
    words: texts("logo"),
    source: shop.logo_id && logoUrl(shop),
    name: shop.name ?? "",
    operation: "set_logo",
    put: (options) => call("PUT", "/shop/logo", options),
    drop: () => call("DELETE", "/shop/logo"),
    onChange: loadShop,
  });
