// What a line of a supplier's invoice says about a new product.

/** A product's unit, and how many of the invoice's units its cost is for. @type {Record<string, ["g" | "ml" | "mm" | null, number] | undefined>} */
const UNITS = {
  kg: ["g", 1],
  g: ["g", 1000],
  l: ["ml", 1],
  ml: ["ml", 1000],
  m: ["mm", 1],
  mm: ["mm", 1000],
  dozen: [null, 1 / 12],
};

/**
 * Return the product's unit, and its cost per piece, kilogram, litre or metre. With a case size, it is sold by the piece.
 * @param {{ unit: string, quantity: number, cost: string | null } | undefined} line @param {number | null} caseSize
 */
export function billedCost(line, caseSize) {
  const [unit, billedUnits] = caseSize ? [null, 1 / caseSize] : (UNITS[line?.unit ?? ""] ?? [null, 1]);
  return { unit, cost: line?.quantity && Number(line.cost) ? (Number(line.cost) / line.quantity) * billedUnits : null };
}
