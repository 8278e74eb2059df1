import { call, Refused, url } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { explain } from "../../ui/errors.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";

/** @import { Product } from "../goods/catalogue.js" */

const t = texts("products");
const MAX_BYTES = 10 * 1024 * 1024;
const UPLOAD_TIMEOUT_MS = 120000;

/** The part after # makes the browser load a replaced photo again. @param {Product} product */
export const photoUrl = (product) => `${url(`/products/${product.product_id}/photo`)}#${product.photo_id}`;

/** @param {{ product: Product, onChange: () => Promise<void> }} props */
export function Photo({ product, onChange }) {
  const [state, setState] = useState({ isBusy: false, failure: "" });
  const path = { product_id: product.product_id };

  /** @param {HTMLInputElement} input */
  async function upload(input) {
    const file = input.files?.[0];
    if (!file) {
      return;
    }
    let failure = file.size > MAX_BYTES ? t("photo_refused") : "";
    setState({ isBusy: true, failure });
    try {
      if (!failure) {
        await call("PUT", "/products/{product_id}/photo", { path, file, timeoutMs: UPLOAD_TIMEOUT_MS });
        await onChange();
      }
    } catch (error) {
      failure = error instanceof Refused && [400, 413].includes(error.status) ? t("photo_refused") : explain(error);
    }
    input.value = "";
    setState({ isBusy: false, failure });
  }

  async function remove() {
    if (await confirm({ title: t("remove_photo_question"), action: t("remove_photo"), isDanger: true })) {
      await call("DELETE", "/products/{product_id}/photo", { path });
      await onChange();
    }
  }

  const chooser = h(
    "label",
    { class: "button quiet upload" },
    t(state.isBusy ? "uploading" : product.photo_id ? "replace_photo" : "add_photo"),
    h("input", {
      type: "file",
      accept: "image/jpeg,image/png,image/webp",
      onChange: (event) => upload(event.currentTarget),
    }),
  );
  return h(
    "section",
    { class: "card stack" },
    h("h2", null, t("photo")),
    product.photo_id
      ? h("img", {
          key: product.photo_id,
          class: "photo",
          src: photoUrl(product),
          alt: t("photo_of", { name: product.name }),
        })
      : h("p", { class: "soft" }, t("no_photo")),
    may("set_photo") &&
      h(
        "div",
        { class: "buttons" },
        chooser,
        product.photo_id && h(Action, { run: remove, class: "bare" }, t("remove_photo")),
      ),
    state.failure && h("p", { class: "failure", role: "alert" }, state.failure),
  );
}
