// Which store this browser's till belongs to, and which one answers at its address.
//
// Invariant: the till keeps the first store that it hears of, until a person chooses another one.

export const HEADER = "Store-Id";
export const STORAGE_KEY = "store-manager.store";

const recall = () => {
  try {
    return localStorage.getItem(STORAGE_KEY) ?? undefined;
  } catch {
    return undefined;
  }
};

/** @type {string | undefined} */
let answering;
/** Only the till's page has this. @type {{id?: string, onChange: () => void} | undefined} */
let till;

/** Let only the till's own store carry out the calls of this page. @param {() => void} onChange */
export function stayWithOwnStore(onChange) {
  till = { id: recall(), onChange };
}

/** Return the id of the till's store. Other pages have none, and work with any store. */
export const ownStoreId = () => till?.id;

/** Tell whether another store than the till's gave the last response. */
export function isOtherStore() {
  const id = till?.id ?? recall();
  return Boolean(id && answering && answering !== id);
}

/** Tell whether this page may store what it knows. The till would start with it, so it must be of the till's store. */
export const mayRemember = () => (till?.id ? till.id === recall() : !isOtherStore());

/** @param {Response} response */
export function noteStore(response) {
  const id = response.headers.get(HEADER);
  if (id && id !== answering) {
    answering = id;
    if (till && !till.id) {
      till.id = recall() ?? id;
      localStorage.setItem(STORAGE_KEY, till.id);
    }
    till?.onChange();
  }
}

/** Let the till belong to the store that answers, from its next start on. */
export function chooseAnsweringStore() {
  if (answering) {
    localStorage.setItem(STORAGE_KEY, answering);
  }
}
