// Finds the products that a supplier's name for an item may mean. A person always chooses among them.

import { plain } from "../../shared/plain-text.js";

const MAX_SUGGESTIONS = 3;
/** The share of the words of both names that they must have in common. */
const MIN_LIKENESS = 0.4;

/** A plural counts as its singular. @param {string} name */
const wordsOf = (name) =>
  new Set(
    plain(name)
      .match(/\p{L}+|\d+/gu)
      ?.map((word) => word.replace(/(...)s$/, "$1")),
  );

/**
 * Return a function that finds the products whose names are most like a text, the best first.
 * @template {{ name: string }} T
 * @param {T[]} products
 */
export function suggestFrom(products) {
  /** @type {Map<string, { product: T, words: Set<string> }[]>} */
  const byWord = new Map();
  for (const product of products) {
    const entry = { product, words: wordsOf(product.name) };
    // A size or a unit alone makes no suggestion.
    for (const word of [...entry.words].filter((one) => /\p{L}{3}/u.test(one))) {
      byWord.get(word)?.push(entry) ?? byWord.set(word, [entry]);
    }
  }
  return (/** @type {string} */ name) => {
    const wanted = [...wordsOf(name)];
    return [...new Set(wanted.flatMap((word) => byWord.get(word) ?? []))]
      .map(({ product, words }) => ({
        product,
        likeness: (2 * wanted.filter((word) => words.has(word)).length) / (wanted.length + words.size),
      }))
      .filter((one) => one.likeness >= MIN_LIKENESS)
      .sort((one, other) => other.likeness - one.likeness)
      .slice(0, MAX_SUGGESTIONS)
      .map((one) => one.product);
  };
}
