import { call, Refused, url } from "../../ui/api.js";
import { confirm } from "../../ui/dialog.js";
import { explain } from "../../ui/errors.js";
import { Action } from "../../ui/notice.js";
import { h, useState } from "../../ui/preact.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { icon } from "../icons.js";

/** @import { Product } from "../goods/catalogue.js" */
/**
 * @typedef {object} Upload
 * @property {ReturnType<typeof texts>} words The texts that name the picture.
 * @property {(options: { file: File, timeoutMs: number }) => Promise<unknown>} put
 * @property {() => Promise<unknown>} drop
 * @property {() => Promise<unknown>} onChange
 */

const t = texts("products");
const MAX_BYTES = 10 * 1024 * 1024;
const UPLOAD_TIMEOUT_MS = 120000;

/** The part after # makes the browser load a replaced photo again. @param {Product} product */
export const photoUrl = (product) => `${url(`/products/${product.product_id}/photo`)}#${product.photo_id}`;

/**
 * Return the parts of a product's page that show its photo, which a tap replaces, and remove it.
 * @param {Product} product @param {() => Promise<void>} onChange
 */
export function usePhoto(product, onChange) {
  const path = { product_id: product.product_id };
  const { isBusy, failure, input, remove } = useUpload({
    words: t,
    put: (options) => call("PUT", "/products/{product_id}/photo", { path, ...options }),
    drop: () => call("DELETE", "/products/{product_id}/photo", { path }),
    onChange,
  });
  const source = product.photo_id && photoUrl(product);
  const image =
    source && h("img", { key: source, class: "photo", src: source, alt: t("photo_of", { name: product.name }) });
  if (!may("set_photo")) {
    return { tile: image && h("div", { class: "photo-tile" }, image) };
  }
  const label = isBusy ? t("uploading") : t(source ? "replace_photo" : "add_photo");
  return {
    tile: h(
      "div",
      { class: "photo-tile upload", "aria-busy": isBusy },
      image,
      icon("camera"),
      input({ "aria-label": label, title: label }),
    ),
    removal: source && h(Action, { run: remove }, t("remove_photo")),
    failure,
  };
}

/** @param {Upload} upload */
function useUpload({ words, put, drop, onChange }) {
  const [state, setState] = useState({ isBusy: false, failure: "" });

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
        await put({ file, timeoutMs: UPLOAD_TIMEOUT_MS });
        await onChange();
      }
    } catch (error) {
      failure = error instanceof Refused && [400, 413].includes(error.status) ? t("photo_refused") : explain(error);
    }
    input.value = "";
    setState({ isBusy: false, failure });
  }

  async function remove() {
    if (await confirm({ title: words("remove_photo_question"), action: words("remove_photo"), isDanger: true })) {
      await drop();
      await onChange();
    }
  }

  return {
    isBusy: state.isBusy,
    failure: state.failure && h("p", { class: "failure", role: "alert" }, state.failure),
    remove,
    /** @param {Record<string, string>} [attributes] */
    input: (attributes) =>
      h("input", {
        type: "file",
        accept: "image/jpeg,image/png,image/webp",
        onChange: (event) => upload(event.currentTarget),
        ...attributes,
      }),
  };
}

/**
 * A card that shows, replaces and removes a picture.
 * @param {Upload & { source: string | null | undefined, name: string, operation: Parameters<typeof may>[0] }} props
 */
export function Picture({ source, name, operation, ...upload }) {
  const { words } = upload;
  const { isBusy, failure, input, remove } = useUpload(upload);
  const chooser = h(
    "label",
    { class: "button quiet upload" },
    isBusy ? t("uploading") : words(source ? "replace_photo" : "add_photo"),
    input(),
  );
  return h(
    "section",
    { class: "card stack" },
    h("h2", null, words("photo")),
    source
      ? h("img", { key: source, class: "photo", src: source, alt: words("photo_of", { name }) })
      : h("p", { class: "soft" }, words("no_photo")),
    may(operation) &&
      h(
        "div",
        { class: "buttons" },
        chooser,
        source && h(Action, { run: remove, class: "bare" }, words("remove_photo")),
      ),
    failure,
  );
}
