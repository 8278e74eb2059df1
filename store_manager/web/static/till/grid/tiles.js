// What the grid shows: one tile for each product, family or kit, in an order that stays.

import { groupKeyOf } from "../../shared/families.js";
import { compare } from "../../shared/sizes.js";
import { nameOf } from "../catalogue.js";

/**
 * @import {Catalogue, Product} from "../catalogue.js"
 * @typedef {{key: string, name: string, products: Product[]}} Tile
 *   Without products, it is a gap.
 */

const HUES = [14, 36, 52, 95, 145, 172, 200, 222, 255, 285, 320, 345];

/** The server sells this product by itself. It has a tile only as a favourite, or in a category. */
const FEE_SKU = "CANCELLATION-FEE";

/** Return a tile for each family and each other product, in the order of the products. @param {Product[]} products */
export function foldFamilies(products) {
  /** @type {Map<string, Tile>} */
  const tiles = new Map();
  for (const product of products) {
    const key = groupKeyOf(product);
    const tile = tiles.get(key);
    if (tile) {
      tile.name = product.family ?? tile.name;
      tile.products.push(product);
    } else {
      tiles.set(key, { key, name: nameOf(product), products: [product] });
    }
  }
  return tiles;
}

/** The hue of a name. A tile without a category has its own. @param {string} name */
export const hueOf = (name) =>
  HUES[[...name].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 9973, 0) % HUES.length];

/** Give each category a hue by its name. Up to 12 categories share none. @param {string[]} categories */
function huesOf(categories) {
  /** @type {Map<string, number>} */
  const hues = new Map();
  let free = [...HUES];
  for (const category of categories) {
    const hue = free.find((one) => one >= hueOf(category)) ?? free[0];
    hues.set(category, hue);
    free = free.length > 1 ? free.filter((one) => one !== hue) : [...HUES];
  }
  return hues;
}

/**
 * The tiles of a catalogue, by name.
 *
 * Invariant: once the catalogue is complete, tiles and tabs keep their places until the page is loaded again. What is
 * new comes last, and a product that is retired or leaves a category leaves a gap.
 */
export class Shelf {
  /** @type {Map<string, Tile>} */
  #tiles = new Map();
  /** The keys of the tiles that each category has had. @type {Map<string, Set<string>>} */
  #categories = new Map();
  #revision = -1;
  /** @type {Product[]} */
  #kits = [];
  #isComplete = false;
  /** The hue of each category, in the order of the tabs. @type {Map<string, number>} */
  hues = new Map();
  #catalogue;
  #families;

  /**
   * @param {Catalogue} catalogue
   * @param {() => {product_id: string, family: string}[] | undefined} [families] The families of the favourites.
   *   The catalogue lacks that of a retired variant.
   */
  constructor(catalogue, families = () => []) {
    this.#catalogue = catalogue;
    this.#families = families;
  }

  /** Follow the changes of the catalogue. @param {boolean} isComplete */
  update(isComplete) {
    const { kits } = this.#catalogue;
    if (isComplete !== this.#isComplete) {
      this.#tiles.clear();
      this.#categories.clear();
    } else if (this.#revision === this.#catalogue.revision && this.#kits === kits) {
      return;
    }
    [this.#revision, this.#isComplete] = [this.#catalogue.revision, isComplete];
    this.#kits = kits;
    const products = [...this.#catalogue.products, ...kits];
    const present = foldFamilies(products);
    for (const [key, tile] of this.#tiles) {
      this.#tiles.set(key, present.get(key) ?? { ...tile, products: [] });
    }
    const added = [...present.values()].filter(({ key }) => !this.#tiles.has(key));
    for (const tile of added.sort((one, other) => compare(one.name, other.name) || compare(one.key, other.key))) {
      this.#tiles.set(tile.key, tile);
    }
    const names = new Set(products.map(({ category = "" }) => category));
    for (const name of [...names].filter((one) => one && !this.#categories.has(one)).sort(compare)) {
      this.#categories.set(name, new Set());
    }
    for (const { key, products: variants } of this.#tiles.values()) {
      for (const { category = "" } of variants) {
        this.#categories.get(category)?.add(key);
      }
    }
    this.hues = huesOf([...this.#categories.keys()]);
  }

  /** Return the tiles of a category, or without one all tiles. @param {string} [category] */
  tilesOf(category) {
    if (!category) {
      return [...this.#tiles.values()].filter(({ products }) => products[0]?.sku !== FEE_SKU);
    }
    return [...(this.#categories.get(category) ?? [])].map((key) => {
      const tile = /** @type {Tile} */ (this.#tiles.get(key));
      return tile.products.some((product) => product.category === category) ? tile : { ...tile, products: [] };
    });
  }

  /** Return the tile of a product, which may be that of its family. @param {string} productId @returns {Tile} */
  tileOf(productId) {
    const product = this.#catalogue.get(productId) ?? this.#kits.find((kit) => kit.product_id === productId);
    const known = product ?? this.#families()?.find((one) => one.product_id === productId);
    return (known && this.#tiles.get(groupKeyOf(known))) ?? { key: productId, name: "", products: [] };
  }
}
