// Asks all sources, and arranges what they find in groups.

import { Refused, Unanswered } from "../../ui/api.js";
import { href } from "../../ui/routes.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { beginsWith, findPages } from "./pages.js";
import { allowedSources, MAX_RESULTS } from "./sources.js";

/** @import { Result, Source } from "./sources.js" */
/** @typedef {Result & { icon: import("../icons.js").IconName, isOffer?: boolean }} Option An offer is no record or page, but a next step. */
/** @typedef {{ name: string, options: Option[], failure?: string, mayRetry?: boolean }} Group */
/** @typedef {{ groups: Group[], failures: string[], mayRetry: boolean }} Answer Each group has options, and each failure is a sentence. */

const t = texts("search");

const MAX_PAGES = 5;
const RETAIL_BARCODE = /^(\d{8}|\d{12,14})$/;
const SCANNED_CODE = /^(?=.*\d)[\w.-]{4,64}$/;

/** @param {string} view @param {string} text @returns {Option} */
const offerAll = (view, text) => ({
  address: `${href(view)}?${new URLSearchParams({ search: text })}`,
  title: t("show_all", { list: texts(view)("title") }),
  icon: "search",
  isOffer: true,
});

/** @param {string} barcode @returns {Option} */
const offerNewProduct = (barcode) => ({
  address: `${href("products", "new")}?${new URLSearchParams({ barcode })}`,
  title: t("create_product"),
  note: t("unknown_barcode"),
  icon: "plus",
  isOffer: true,
});

/** Return why a source has not answered, and whether asking again may help. Throws any other error again, because that is a bug. @param {Source} source @param {unknown} error */
function explainFailure({ name }, error) {
  if (!(error instanceof Refused || error instanceof Unanswered)) {
    throw error;
  }
  const isTooWide = error instanceof Refused && error.message.includes("matches more than");
  return { failure: isTooWide ? t("too_many_customers") : t("failed", { source: t(name) }), mayRetry: !isTooWide };
}

/** @param {Source} source @param {string} text @returns {Promise<Group>} */
async function ask(source, text) {
  const { name, icon } = source;
  try {
    const { results, hasMore } = await source.find(text);
    const offers = hasMore || results.length > MAX_RESULTS ? [offerAll(name, text)] : [];
    const shown = results.slice(0, MAX_RESULTS).map((result) => ({ ...result, icon }));
    return { name, options: [...shown, ...offers] };
  } catch (error) {
    return { name, options: [], ...explainFailure(source, error) };
  }
}

/**
 * Return all that a text finds. A record with this code comes first, then a page whose title begins with the text.
 * @param {string} text It has a letter or a digit. @param {boolean} isScan
 * @returns {Promise<Answer>}
 */
export async function findAll(text, isScan) {
  const records = await Promise.all(allowedSources().map((source) => ask(source, text)));
  const pages = { name: "pages", options: findPages(text).slice(0, MAX_PAGES) };
  const exact = records.filter(({ options }) => options.some((option) => option.isExact));
  const named = pages.options.some((page) => beginsWith(page, text)) ? [pages] : [];
  const groups = [...new Set([...exact, ...named, ...records, pages])].filter(({ options }) => options.length > 0);
  const failures = records.flatMap(({ failure }) => failure ?? []);
  const mayRetry = records.some((group) => group.mayRetry);
  const isBarcode = RETAIL_BARCODE.test(text) || (isScan && SCANNED_CODE.test(text));
  const isUnknown = groups.length === 0 && failures.length === 0;
  if (isBarcode && isUnknown && may("create_product")) {
    return { groups: [{ name: "products", options: [offerNewProduct(text)] }], failures, mayRetry };
  }
  return { groups, failures, mayRetry };
}
