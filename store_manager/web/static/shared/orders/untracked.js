// The goods of an order about which the stock says nothing.

/**
 * Return the lines that are still to be handed over, and whose stock is not tracked.
 * The orders that a till of 1.4.0 has stored lack `tracked`.
 * @template {{ tracked?: boolean, card_id?: string | null, quantity: number, handed_over: number, given_up: number }} Line
 * @param {{ lines: Line[] }} order
 */
export const listUntracked = ({ lines }) =>
  lines.filter((line) => line.tracked === false && !line.card_id && line.handed_over + line.given_up < line.quantity);
