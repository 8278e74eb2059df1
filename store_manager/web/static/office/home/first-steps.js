// Leads the owner of an empty shop to the first sale. The shop's data tell which steps are done.

import { call } from "../../ui/api.js";
import { loaded, useLoad } from "../../ui/loading.js";
import { h, useState } from "../../ui/preact.js";
import { href, pageUrl } from "../../ui/routes.js";
import { loadShop, useSession } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { Section } from "../section.js";
import { RegionDialog } from "../settings/region.js";
import { DetailsDialog, TillDialog } from "../settings/shop.js";
import { PresetDialog } from "../settings/taxes.js";

/** @import { ComponentChildren } from "../../ui/preact.js" */
/** @import { Shop } from "../settings/editing.js" */

const t = texts("home");

async function readProgress() {
  const query = { limit: 1 };
  const [, { products }, { orders }] = await Promise.all([
    loadShop(),
    call("GET", "/products", { query }),
    call("GET", "/orders", { query }),
  ]);
  return { hasProducts: products.length > 0, hasSold: orders.length > 0 };
}

/** The dialog always stores a time zone, unless the server sets it. @param {Shop} shop */
const hasChosenRegion = ({ timezone_source, currency_fixed_by }) =>
  timezone_source === "CHOICE" || (timezone_source === "SETTING" && Boolean(currency_fixed_by));

export function FirstSteps() {
  const progress = useLoad(readProgress, []);
  const [dialog, show] = useState(/** @type {ComponentChildren} */ (null));
  const { shop } = useSession();
  const onClose = () => show(null);
  return loaded(progress, ({ hasProducts, hasSold }) => {
    // Some shops have no tax and no till, so those steps do not keep the list open.
    if (!shop || (shop.name && hasSold)) {
      return null;
    }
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
        { key: step.name },
        h(
          "div",
          null,
          h("strong", null, t(`step_${step.name}`)),
          h("div", { class: "soft small" }, t(`why_${step.name}`)),
        ),
        // The sample products of a first start count as products, so that step keeps its links.
        (!step.isDone || step.name === "products") && h("div", { class: "buttons" }, actions),
        step.isDone && h("span", { class: "mark good" }, t("done")),
      );
    });
    return h(Section, { title: t("first_steps") }, h("ol", { class: "entries steps" }, items), dialog);
  });
}
