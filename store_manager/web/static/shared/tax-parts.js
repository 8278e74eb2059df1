// A code such as HST:8 names percentage points of a tax, as in `services/shop/tax_parts.py`.

/** Return the code of the tax that a code names, wholly or in part. @param {string} code */
export const taxOf = (code) => code.split(":")[0] ?? code;

/** Return the percentage points that a code names, or undefined for a whole tax. @param {string} code */
export const pointsOf = (code) => code.split(":").at(1);
