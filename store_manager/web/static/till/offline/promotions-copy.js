// Keeps the shop's promotions on disk and up to date.
//
// Invariant: baskets are priced with `inUse`, which only `renew` changes. So no total moves without the till knowing.

import { OF_GOODS } from "../../shared/facets.js";
import { call, serverNow } from "../../ui/api.js";
import { may, shop } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { asProduct } from "../basket/kits.js";
import { problemOf } from "../basket/promotions.js";

/** @typedef {import("../basket/basket.js").Campaign["promotions"]} Promotions */

/** @param {Promotions[number]} promotion */
const namesIn = (promotion) =>
  [promotion, ...promotion.parts].flatMap((goods) =>
    OF_GOODS.flatMap(([facet, list]) => (goods[list] ?? []).map((name) => `${facet} ${name}`)),
  );

/** An older page was not given the promotions by brand or tag, so its copy is read again. */
const FORMAT = 2;

export class PromotionsCopy {
  /** @type {Promotions} */
  all = [];
  inUse = { promotions: this.all, at: serverNow() };
  #shopVersion = -1;
  /** @type {(import("../catalogue.js").Kits & {of: unknown, location: string}) | undefined} */
  #kits;
  #table;
  #connection;
  #refreshProducts;

  /** @param {import("./storage.js").Table<string>} table @param {import("./connection.js").Connection} connection @param {() => Promise<void>} [refreshProducts] */
  constructor(table, connection, refreshProducts = async () => {}) {
    this.#refreshProducts = refreshProducts;
    this.#table = table;
    this.#connection = connection;
  }

  async open() {
    const stored = await this.#table.get("promotions");
    if (stored) {
      const { promotions, shop_version, format } = JSON.parse(stored);
      [this.all, this.#shopVersion] = [promotions, format === FORMAT ? shop_version : -1];
    }
    this.renew();
  }

  /** Read the promotions if the settings, of which they are a part, have changed. */
  async refresh() {
    if (this.#shopVersion !== shop()?.version) {
      await this.read();
    }
  }

  /** Without a response, the known promotions stay. */
  async read() {
    const { result } = may("list_promotions")
      ? await this.#connection.read((options) => call("GET", "/promotions", options))
      : {};
    // A restored store counts its versions again, so the version alone does not tell.
    const isSame =
      result?.shop_version === this.#shopVersion && JSON.stringify(result.promotions) === JSON.stringify(this.all);
    if (result && !isSame && (await this.#fitsProducts(result.promotions))) {
      [this.all, this.#shopVersion] = [result.promotions, result.shop_version];
      // A disk that refuses this refuses the catalogue too, and the till says so.
      await this.#table.update("promotions", () => JSON.stringify({ ...result, format: FORMAT })).catch(() => {});
    }
  }

  /**
   * Tell whether the products have the names that new promotions use. A name that a promotion has lost may have
   * been renamed, so the products are read first. A till that goes offline meanwhile keeps the former promotions.
   * @param {Promotions} promotions
   */
  async #fitsProducts(promotions) {
    const named = new Map(promotions.map((one) => [one.promotion_id, namesIn(one)]));
    if (!this.all.some((one) => namesIn(one).some((name) => named.get(one.promotion_id)?.includes(name) === false))) {
      return true;
    }
    await this.#refreshProducts(); // this may join a reading that began before the renaming
    await this.#refreshProducts();
    return this.#connection.isOnline;
  }

  /** Whether a promotion was changed, has begun or has ended since `renew`. */
  get isOutdated() {
    const [before, now] = [this.inUse.at, serverNow()];
    const isPassed = (/** @type {string | null | undefined} */ time) =>
      time && Date.parse(time) <= now !== Date.parse(time) <= before;
    return (
      this.inUse.promotions !== this.all || this.all.some((one) => isPassed(one.starts_at) || isPassed(one.ends_at))
    );
  }

  /** Return the kits among the promotions in use, in the form of products. @param {string} location */
  kitsAt(location) {
    const { inUse } = this;
    if (!this.#kits || this.#kits.of !== inUse || this.#kits.location !== location) {
      const all = inUse.promotions.filter((one) => one.barcode).map((kit) => asProduct(kit, texts("rewards")("kits")));
      const onSale = all.filter(({ kit }) => kit && !problemOf(kit, { at: inUse.at, location }));
      this.#kits = { of: inUse, location, all, onSale };
    }
    return this.#kits;
  }

  renew() {
    this.inUse = { promotions: this.all, at: serverNow() };
  }
}
