// The number that a sale will have once it is booked. The store derives an order's id from the idempotency key
// (`derive_id` in `idempotency_keys.py`), and its number from the id (`number_of`). A test compares the two.

const KEY_NAMESPACE = "5d9a1c9e7f0b4c399a530f3f7a6f6f11";
const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/** @param {number} word @param {number} bits */
const rotate = (word, bits) => (word << bits) | (word >>> (32 - bits));

/** Return the five words of a SHA-1 hash. Pages without HTTPS have no `crypto.subtle`. @param {number[]} bytes */
function sha1(bytes) {
  const padded = new Uint8Array(Math.ceil((bytes.length + 9) / 64) * 64);
  padded.set([...bytes, 0x80]);
  const view = new DataView(padded.buffer);
  view.setUint32(padded.length - 4, bytes.length * 8);
  let hash = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0];
  for (let start = 0; start < padded.length; start += 64) {
    const words = Array.from({ length: 16 }, (_, index) => view.getInt32(start + 4 * index));
    let [a, b, c, d, e] = hash;
    for (let step = 0; step < 80; step++) {
      words[step] ??= rotate(words[step - 3] ^ words[step - 8] ^ words[step - 14] ^ words[step - 16], 1);
      const round = Math.floor(step / 20);
      const mixed = [(b & c) | (~b & d), b ^ c ^ d, (b & c) | (b & d) | (c & d), b ^ c ^ d][round];
      const constant = [0x5a827999, 0x6ed9eba1, 0x8f1bbcdc, 0xca62c1d6][round];
      [a, b, c, d, e] = [(rotate(a, 5) + mixed + e + constant + words[step]) | 0, a, rotate(b, 30), c, d];
    }
    const added = [a, b, c, d, e];
    hash = hash.map((word, index) => (word + added[index]) >>> 0);
  }
  return hash;
}

/** Return the UUID of version 5 for a name. @param {string} namespace @param {string} name */
export function uuid5(namespace, name) {
  const prefix = (namespace.match(/\w\w/g) ?? []).map((byte) => Number.parseInt(byte, 16));
  const [first, second, third, fourth] = sha1([...prefix, ...new TextEncoder().encode(name)]);
  const words = [first, (second & 0xffff0fff) | 0x5000, (third & 0x3fffffff) | 0x80000000, fourth];
  const digits = words.map((word) => (word >>> 0).toString(16).padStart(8, "0")).join("");
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** Return the id of what a POST makes. @param {string} path @param {string} key */
export const deriveId = (path, key) => uuid5(KEY_NAMESPACE, `POST ${path}\n${key}`);

/** Return the number of the order that a request makes, such as `7KQ4-M2XD`. @param {string} path @param {string} key */
export function numberOfSlip(path, key) {
  const firstBytes = deriveId(path, key).replace("-", "").slice(0, 10);
  const places = Number.parseInt(firstBytes, 16).toString(32).padStart(8, "0");
  const digits = Array.from(places, (place) => DIGITS[Number.parseInt(place, 32)]).join("");
  return `${digits.slice(0, 4)}-${digits.slice(4)}`;
}
