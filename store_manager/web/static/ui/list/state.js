// The search, the filters and the order of a list, as they stand in the address: #/sales?status=PAID&sort=-total.

/**
 * The fields of a list. A text is the default of a field that takes any text. An array holds the allowed values, the
 * default first.
 * @typedef {Record<string, string | readonly string[]>} Fields
 */
/** @typedef {Record<string, string>} Values */

export const MAX_SEARCH_LENGTH = 100;

/** "Clear the filters" keeps the order, the open rows, and the location, which all views share. */
const KEPT_FIELDS = ["sort", "open", "location"];

/** @param {Fields[string]} field */
export const defaultOf = (field) => (typeof field === "string" ? field : field[0]);

/** Return the value of each field. One that is missing or not allowed gives the default. @param {Fields} fields @param {URLSearchParams} query @returns {Values} */
export function readValues(fields, query) {
  const entries = Object.entries(fields).map(([name, field]) => {
    const value = query.get(name);
    if (value === null || !(typeof field === "string" || field.includes(value))) {
      return [name, defaultOf(field)];
    }
    return [name, name === "search" ? value.slice(0, MAX_SEARCH_LENGTH) : value];
  });
  return Object.fromEntries(entries);
}

/** Return the query with these values. Defaults are left out, and other parameters stay. @param {Fields} fields @param {URLSearchParams} query @param {Values} changes */
export function writeValues(fields, query, changes) {
  const written = new URLSearchParams(query);
  for (const [name, value] of Object.entries({ ...readValues(fields, query), ...changes })) {
    if (value === defaultOf(fields[name])) {
      written.delete(name);
    } else {
      written.set(name, value);
    }
  }
  return written;
}

/** Return the defaults of the filters that are set, which is the change that clears them. @param {Fields} fields @param {Values} values @returns {Values} */
export function clearingOf(fields, values) {
  const defaults = Object.entries(fields).map(([name, field]) => [name, defaultOf(field)]);
  return Object.fromEntries(defaults.filter(([name, value]) => !KEPT_FIELDS.includes(name) && values[name] !== value));
}

/** Return a search for the API, which refuses one without a letter or a digit, such as the + of a phone number. @param {string} search */
export const wordsOf = (search) => (/[\p{L}\p{N}]/u.test(search) ? search.trim() : "");
