/** Return what the variants of a family share. The server, too, ignores letter case. @param {string} family */
export const familyKey = (family) => `family ${family.toLowerCase()}`;

/** Return the key of a product's family, or without one its id. @param {{product_id: string, family?: string | null}} product */
export const groupKeyOf = ({ family, product_id }) => (family ? familyKey(family) : product_id);
