// Leads the owner of an empty shop to the first sale. The shop's data tell which steps are done.

import { call } from "../../ui/api.js";
import { h, useState } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { loadShop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Section } from "../section.js";
import { RegionDialog } from "../settings/region.js";
import { DetailsDialog, TillDialog } from "../settings/shop.js";
import { PresetDialog } from "../settings/taxes.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Shop } from "../settings/editing.js" */

const t = texts("home");

/** The products of a first start, which are not the owner's. */
const SAMPLE_SKUS = ["MOUSE-1", "KEYS-FR", "SCREEN-27", "CABLE-C", "LAMP-1"];

export async function readProgress() {
  const [, { products }, { orders }] = await Promise.all([
    loadShop(),
    call("GET", "/products", { query: { limit: SAMPLE_SKUS.length + 1 } }),
    call("GET", "/orders", { query: { limit: 1 } }),
  ]);
  return { hasProducts: products.some(({ sku }) => !SAMPLE_SKUS.includes(sku)), hasSold: orders.length > 0 };
}

/** The dialog always stores a time zone, unless the server sets it. @param {Shop} shop */
const hasChosenRegion = ({ timezone_source, currency_fixed_by }) =>
  timezone_source === "CHOICE" || (timezone_source === "SETTING" && Boolean(currency_fixed_by));

/** @param {{ shop: Shop, hasProducts: boolean, hasSold: boolean }} props */
export function FirstSteps({ shop, hasProducts, hasSold }) {
  const [dialog, show] = useState(/** @type {ComponentChildren} */ (null));
  const onClose = () => show(null);
  const props = { shop, onClose };
  /** @type {{ name: string, isDone: boolean, dialog?: ComponentChildren, links?: string[][] }[]} */
  const steps = [
    { name: "region", isDone: hasChosenRegion(shop), dialog: h(RegionDialog, props) },
    { name: "name", isDone: Boolean(shop.name), dialog: h(DetailsDialog, props) },
    { name: "taxes", isDone: shop.taxes.length > 0, dialog: h(PresetDialog, props) },
    { name: "till", isDone: shop.tills.length > 0, dialog: h(TillDialog, props) },
    {
      name: "products",
      isDone: hasProducts,
      links: [
        [href("import"), t("do_products")],
        [href("products", "new"), t("do_product")],
      ],
    },
    { name: "sale", isDone: hasSold, links: [[pageUrl("/counter"), t("do_sale")]] },
  ];
  const next = steps.find((step) => !step.isDone);
  const items = steps.map((step) => {
    const look = step === next ? "button" : "button quiet";
    const actions = step.links
      ? step.links.map(([address, text], place) =>
          h("a", { class: place ? "button quiet" : look, href: address }, text),
        )
      : h("button", { type: "button", class: look, onClick: () => show(step.dialog) }, t(`do_${step.name}`));
    return h(
      "li",
      { key: step.name, class: step.isDone ? "done" : step === next ? "next" : "" },
      h(
        "div",
        null,
        h("strong", null, t(`step_${step.name}`)),
        h("div", { class: "soft small" }, t(`why_${step.name}`)),
      ),
      !step.isDone && h("div", { class: "buttons" }, actions),
      step.isDone && h("span", { class: "mark good" }, t("done")),
    );
  });
  const done = steps.filter((step) => step.isDone).length;
  const count = h("span", { class: "soft small" }, t("steps_done", { done, steps: steps.length }));
  return h(Section, { title: t("first_steps"), buttons: count }, h("ol", { class: "first-steps" }, items), dialog);
}
