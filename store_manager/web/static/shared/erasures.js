// The customers who were erased in this browser. A restored store may not know of that, and a till has their records.

const STORAGE_KEY = "store-manager.erased-customers";
const MAX_IDS = 200;

/** Return their ids. @returns {string[]} */
export const listErased = () => JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]");

/** @param {string} userId */
export const noteErased = (userId) =>
  localStorage.setItem(STORAGE_KEY, JSON.stringify([...listErased(), userId].slice(-MAX_IDS)));
