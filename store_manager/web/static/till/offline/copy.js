// Keeps the catalogue on disk and up to date. The products and the time of their last refresh are stored by one write.

import { call, serverNow } from "../../ui/api.js";
import { shop } from "../../ui/session.js";
import { Catalogue, compact } from "../catalogue.js";
import { isLabelCode } from "../scan/codes.js";
import { now } from "./connection.js";

const DAY_MS = 24 * 3600 * 1000;
const MAX_CHECKED = 100;
const MAX_LOOK_UPS = 4;
/** Grows when the till keeps more of a product. An older copy, such as that of 1.0.0, is then read again. */
const FORMAT = 5;

export class CatalogueCopy {
  catalogue;
  /** The units that could be sold when the server was last asked, by product. @type {Map<string, number>} */
  available = new Map();
  /** @type {Set<string>} */
  retired = new Set();
  /** Why the disk has refused the last copy. @type {unknown} */
  saveError;
  /** @type {string | undefined} */
  #location;
  #asOf = "";
  #readAllAt = 0;
  #savedRevision = 0;
  /** @type {Promise<void> | undefined} */
  #refreshing;
  /** The look-ups that run or wait, by text. @type {Map<string, Promise<boolean>>} */
  #lookUps = new Map();
  #table;
  #connection;
  #onChange;
  #labels;

  /**
   * @param {import("./storage.js").Table<string>} table
   * @param {import("./connection.js").Connection} connection
   * @param {() => void} onChange
   * @param {() => import("../catalogue.js").Kits} [kits]
   * @param {import("./labels-copy.js").LabelsCopy} [labels]
   */
  constructor(table, connection, onChange, kits, labels) {
    this.catalogue = new Catalogue(shop, now, kits, (code) => labels?.find(code));
    this.#labels = labels;
    this.#table = table;
    this.#connection = connection;
    this.#onChange = onChange;
  }

  get hasAllProducts() {
    return this.#asOf !== "";
  }

  get places() {
    return shop()?.decimal_places ?? 2;
  }

  /** Read the copy from disk. One JSON text is read much faster than a record for each product. */
  async open() {
    const stored = await this.#table.get("catalogue");
    if (stored) {
      const { products, asOf, readAllAt, format } = JSON.parse(stored);
      this.catalogue.update(products);
      [this.#asOf, this.#savedRevision] = [asOf, this.catalogue.revision];
      this.#readAllAt = format === FORMAT ? readAllAt : 0;
    }
  }

  /** Tell whether a start without the server would find the whole catalogue. */
  async isOnDisk() {
    return this.hasAllProducts && !this.saveError && Boolean(await this.#table.get("catalogue"));
  }

  /** Use the prices and the stock of a location. Requests name none in a single shop. @param {string | undefined} location */
  moveTo(location) {
    this.#location = location;
    if (this.catalogue.moveTo(location ?? "main")) {
      this.available.clear();
    }
  }

  /** Read what has changed, and once a day everything. */
  refresh() {
    this.#refreshing ??= this.#read().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  async #read() {
    if (!this.hasAllProducts) {
      await this.open().then(this.#onChange, () => {}); // a read that failed at the start must not leave an offline till empty
    }
    // After a leap of the server's clock, the list of changes does not go on from the last read.
    const sinceMs = serverNow() - Date.parse(this.#asOf);
    const readsAll = sinceMs < 0 || sinceMs > DAY_MS || Math.abs(Date.now() - this.#readAllAt) > DAY_MS;
    const unseen = new Set(readsAll ? this.catalogue.products.map((product) => product.product_id) : []);
    /** @type {{cursor?: string, since?: string}} */
    const query = readsAll ? {} : { since: this.#asOf };
    let asOf = "";
    do {
      const { result: page } = await this.#connection.attempt(call("GET", "/catalogue", { query, quiet: true }));
      if (!page) {
        return;
      }
      this.take(page.products, page.retired);
      for (const product of page.products) {
        unseen.delete(product.product_id);
      }
      asOf ||= page.as_of;
      query.cursor = page.next ?? undefined;
    } while (query.cursor);
    this.#asOf = asOf;
    this.#readAllAt = readsAll ? Date.now() : this.#readAllAt;
    this.take([], [...unseen]);
    if (readsAll) {
      this.catalogue.sortByName();
    }
    if (readsAll || this.#savedRevision !== this.catalogue.revision) {
      await this.#save();
    }
  }

  /** Store what was learnt between two refreshes, so that a reload without the server has it. No sale waits for this. */
  #saveChanges() {
    if (this.hasAllProducts && this.#savedRevision !== this.catalogue.revision) {
      this.#save();
    }
  }

  async #save() {
    const { products, revision } = this.catalogue;
    const stored = JSON.stringify({ products, asOf: this.#asOf, readAllAt: this.#readAllAt, format: FORMAT });
    try {
      await this.#table.update("catalogue", () => stored);
      this.#savedRevision = revision;
      this.saveError = undefined;
    } catch (error) {
      this.saveError = error ?? new Error("The write was aborted.");
    }
    this.#onChange();
  }

  /**
   * Note what the server has said about products.
   * @param {{product_id: string}[]} products
   * @param {string[]} [retired]
   */
  take(products, retired = []) {
    this.catalogue.update(products.map(compact), retired);
    for (const { product_id } of products) {
      this.retired.delete(product_id);
    }
    for (const id of retired) {
      this.retired.add(id);
    }
    this.#onChange();
  }

  /** Add the server's products for a scanned or typed text, and tell whether it responded. @param {string} text */
  fetchProducts(text) {
    let lookUp = this.#lookUps.get(text);
    if (!lookUp) {
      // A browser queues requests too, but their timeouts would run meanwhile.
      const earlier = [...this.#lookUps.values()].at(-MAX_LOOK_UPS);
      lookUp = Promise.allSettled([earlier])
        .then(() => this.#lookUp(text))
        .finally(() => this.#lookUps.delete(text));
      this.#lookUps.set(text, lookUp);
    }
    return lookUp;
  }

  /** @param {string} text */
  async #lookUp(text) {
    if (!this.#connection.isOnline) {
      return false;
    }
    if (this.#labels && isLabelCode(text)) {
      const hasResponded = await this.#labels.read();
      const label = this.#labels.find(text);
      await this.check(label ? [label.product_id] : []);
      return hasResponded;
    }
    const scan = await this.#connection.read((options) =>
      call("GET", "/products/scan", { query: { code: text }, ...options }),
    );
    if (scan.result) {
      this.take([scan.result.product]);
      this.#saveChanges();
      return true;
    }
    if (scan.refusal && !this.hasAllProducts) {
      const found = await this.#connection.read((options) =>
        call("GET", "/products", { query: { search: text }, ...options }),
      );
      this.take(found.result?.products ?? []);
    }
    return [400, 404].includes(scan.refusal?.status ?? 0);
  }

  /** Read the present prices and stock of these products, if the server responds. @param {string[]} ids */
  async check(ids) {
    for (let start = 0; start < ids.length && this.#connection.isOnline; start += MAX_CHECKED) {
      const body = { product_ids: ids.slice(start, start + MAX_CHECKED), location: this.#location };
      const { result } = await this.#connection.read((options) =>
        call("POST", "/catalogue/availability", { body, ...options }),
      );
      for (const { product_id, available } of (body.location === this.#location && result?.stocks) || []) {
        this.available.set(product_id, available);
      }
      this.take(result?.products ?? [], result?.retired);
    }
    this.#saveChanges();
  }
}
