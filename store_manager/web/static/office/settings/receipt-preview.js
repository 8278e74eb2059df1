// What the shop's details look like on a receipt, around an example of a sale. templates/receipt.html is the real one.

import { serverNow } from "../../ui/api.js";
import { dateTime, money } from "../../ui/formats.js";
import { h, useId } from "../../ui/preact.js";
import { nameOfTax } from "../../ui/shop-names.js";
import { language, texts } from "../../ui/texts.js";
import { logoUrl } from "./logo.js";

/** @import { Shop } from "./editing.js" */

const t = texts("settings");

const PRICES = [12, 8];

/** @param {string | null | undefined} number */
const charactersOf = (number) => (number ?? "").replace(/[^\p{L}\p{N}]/gu, "").toUpperCase();

/** Return a line for each registration number. A receipt prints none of them twice. @param {Shop} shop */
function listTaxNumbers({ tax_number, business_number, taxes }) {
  const numbered = taxes.filter(
    (tax, index) => tax.number && taxes.findIndex((one) => one.number === tax.number) === index,
  );
  const printed = [business_number, ...numbered.map((tax) => tax.number)].map(charactersOf);
  const isPrinted = printed.some((number) => number.includes(charactersOf(tax_number)));
  return [
    !isPrinted && t("preview_shop_tax_number", { number: tax_number }),
    ...numbered.map((tax) => t("preview_tax_number", { tax: nameOfTax(tax), number: tax.number })),
  ];
}

/** @param {{ shop: Shop }} props */
export function ReceiptPreview({ shop }) {
  const id = useId();
  const letterhead = [shop.printed_address, shop.phone, shop.business_number, ...listTaxNumbers(shop)];
  const items = PRICES.map((price, index) => [
    h("dt", null, t("preview_item", { number: index + 1 })),
    h("dd", null, money(price)),
  ]);
  const total = PRICES.reduce((sum, price) => sum + price);
  const note = shop.language === language ? t("preview_text") : t(`preview_text_${shop.language}`);
  return h(
    "section",
    { class: "receipt-preview", "aria-labelledby": id },
    h("div", null, h("h2", { id }, t("preview")), h("p", { class: "soft small" }, note)),
    h(
      "div",
      { class: "receipt-paper" },
      h(
        "div",
        null,
        shop.logo_id && h("img", { key: shop.logo_id, src: logoUrl(shop), alt: "" }),
        h("p", { class: "shop-name" }, shop.name),
        letterhead.map((line) => line && h("p", null, line)),
      ),
      h("div", null, h("strong", null, t("preview_title")), h("p", null, dateTime(serverNow()))),
      h("dl", null, items),
      h("dl", { class: "receipt-total" }, h("dt", null, texts("orders")("total")), h("dd", null, money(total))),
      shop.receipt_footer && h("p", null, shop.receipt_footer),
    ),
  );
}
