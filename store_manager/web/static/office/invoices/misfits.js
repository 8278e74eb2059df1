// Which sales stay chosen for an invoice after the store has refused one of them.

/** After a full invoice or a change of tax, the later sales would be refused too. */
const CONCERN_LATER_SALES = ["TOO_MANY_LINES", "OTHER_TAXES"];

/** @param {string[]} chosen Oldest first. @param {string} refused @param {string | null} [reason] */
export function keepAfterRefusal(chosen, refused, reason) {
  const position = chosen.indexOf(refused);
  return position > 0 && CONCERN_LATER_SALES.includes(reason ?? "")
    ? chosen.slice(0, position)
    : chosen.filter((id) => id !== refused);
}
